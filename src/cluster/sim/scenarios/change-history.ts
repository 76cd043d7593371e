/** Tells apart heartbeats, progress and cycles among the changes that a cluster makes after its workload and faults have ended. */

import { describeObject, groupKindOf, uidOf } from '../../../faults/verdicts/invariants/cluster-state.js'
import { type EndStateMask, maskObject } from '../../../faults/verdicts/invariants/kubernetes/same-end-state.js'
import type { ObjectEvent } from '../../../faults/verdicts/invariants/observed.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { ScheduledWork } from './scheduled-work.js'

/** Heartbeats, and kinds that only mirror pods. */
const ignoredKinds = ['Event', 'events.k8s.io/Event', 'coordination.k8s.io/Lease', 'Endpoints', 'discovery.k8s.io/EndpointSlice']
const bookkeeping = ['metadata.generation', 'metadata.managedFields', 'status.observedGeneration', 'status.conditions.*.observedGeneration']

interface Cycle {
  readonly object: string
  /** How often it has come back to one state, with no progress anywhere in between. */
  readonly returns: number
}

export class ChangeHistory {
  readonly scheduled = new ScheduledWork()
  last = { object: '', atMs: 0 }
  /** The cycle with the most returns. */
  cycle: Cycle | undefined
  readonly #ignoredKinds: ReadonlySet<string>
  readonly #ignoredPaths: readonly string[]
  readonly #seen = new Set<string>()
  readonly #returns = new Map<string, number>()
  readonly #newPods = new Set<string>()
  #isEnding = false

  constructor({ kinds = [], paths = [] }: EndStateMask) {
    this.#ignoredKinds = new Set([...ignoredKinds, ...kinds])
    this.#ignoredPaths = [...bookkeeping, ...paths]
  }

  /** Until now, the workload or a fault may have caused any change. */
  beginEnding(): void {
    this.#isEnding = true
  }

  observe({ type, object, timeMs }: ObjectEvent, previous: KubeObject | undefined): void {
    const kind = groupKindOf(object)
    this.scheduled.see(object)
    if (this.#ignoredKinds.has(kind) || !this.scheduled.strip(object)) return
    const name = describeObject(object)
    if (this.#isEnding) {
      const state = type === 'DELETED' ? 'deleted' : this.#stateOf(object)
      if (previous && state === this.#stateOf(previous)) return
      if (kind === 'Pod') this.#seePod(type, uidOf(object))
      else this.#seeState(kind, name, `${name} ${state}`)
    }
    this.last = { object: name, atMs: timeMs }
  }

  #stateOf(object: KubeObject): string {
    return JSON.stringify(maskObject(this.scheduled.strip(object) ?? object, this.#ignoredPaths))
  }

  /** Each replacement looks new, so a cycle of pods shows in their owner's status. Replacing each pod once is progress. */
  #seePod(type: ObjectEvent['type'], uid: string): void {
    if (type === 'ADDED') this.#newPods.add(uid)
    else if (type === 'DELETED' && !this.#newPods.delete(uid)) this.#progress()
  }

  #seeState(kind: string, object: string, state: string): void {
    if (!this.#seen.has(state)) {
      this.#seen.add(state)
      this.#progress()
      return
    }
    // A Job's status does not show the container restarts that count towards its backoffLimit.
    if (kind === 'batch/Job') return
    const returns = (this.#returns.get(state) ?? 0) + 1
    this.#returns.set(state, returns)
    if (returns > (this.cycle?.returns ?? 0)) this.cycle = { object, returns }
  }

  #progress(): void {
    this.#returns.clear()
    this.cycle = undefined
  }
}
