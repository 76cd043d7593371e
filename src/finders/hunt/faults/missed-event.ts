/** Watches stall and then end with 410 Gone, as after a network outage, so the operator must list again. */

import type { ApiRequest } from '../../../kubernetes/apiserver/protocol.js'
import type { FieldReader } from '../fields.js'
import type { StoredEvent } from '../observer.js'
import { eventsOf, type Recording } from '../recording.js'
import type { ClientRequest } from '../requests.js'
import type { MissedPoint } from '../types.js'
import { editedSettings, isDeletion, nextChangeOf, targetsOf } from './changes.js'
import {
  type Candidate,
  describeChange,
  type Fault,
  type Injector,
  isAtLeast,
  type Learned,
  type RunControl,
  untilStaleWorkIsDone,
} from './fault.js'
import { allWatches, countVisible, freezeWatches } from './withheld.js'

export const missedEvent: Fault<MissedPoint> = {
  fields: { change: isAtLeast(1), through: (value, { change }) => isAtLeast(Number(change))(value) },
  effect: 'events withheld',
  points,
  inject: (point, run) => new Outage(point, run),
}

function points({ runs: [run], testbed, note }: Learned): Candidate<MissedPoint>[] {
  const watches = allWatches(run)
  if (watches.length === 0) {
    note('No missed-event points: the operator opened no watch.')
    return []
  }
  const fault = 'missed-event'
  return run.changes.flatMap((_, i): Candidate<MissedPoint>[] => {
    const change = i + 1
    if (countVisible(eventsOf(run, change), watches) === 0) return []
    const what = describeChange(run, change)
    return [change, ...spanEnds(run, change, testbed.read)].map((through) => ({
      description: through === change ? `Missed events of ${what}` : `Missed events from ${what} through change ${through}`,
      point: { fault, change, through },
    }))
  })
}

/** The next change of the same object, and the next change of the same field. */
function spanEnds(run: Recording, change: number, read: FieldReader): number[] {
  const sharesField = (later: StoredEvent, earlier: StoredEvent): boolean =>
    editedSettings(later, read).some((path) => editedSettings(earlier, read).includes(path))
  const ends = new Set([nextChangeOf(run, change, read), nextChangeOf(run, change, read, sharesField)])
  return [...ends].flatMap((through) => (through && !needsOperator(run, { change, through }, read) ? [through] : []))
}

/** Whether the workload cannot make these changes unless the operator sees them: it must create an object, or remove a finalizer. */
function needsOperator(run: Recording, { change, through }: Omit<MissedPoint, 'fault'>, read: FieldReader): boolean {
  const events = run.writes.filter((write) => write.change >= change && write.change < through).map(({ event }) => event)
  const targets = Array.from({ length: Math.min(through, run.changes.length) - change + 1 }, (_, i) => targetsOf(run, change + i, read))
  const isNeeded = ({ type, key, object }: StoredEvent, target: StoredEvent): boolean =>
    key === target.key
      ? type === 'ADDED' || (type === 'DELETED' && isDeletion(target))
      : type === 'ADDED' && object.kind === 'Namespace' && object.metadata.name === target.object.metadata.namespace
  return targets.flat().some((target) => events.some((event) => isNeeded(event, target)))
}

class Outage implements Injector {
  readonly #point: MissedPoint
  readonly #run: RunControl
  #unfreeze: (() => Promise<number>) | undefined
  #ended: Promise<void> | undefined
  #withheld = 0
  /** The last change whose step has returned. */
  #made = 0

  constructor(point: MissedPoint, run: RunControl) {
    this.#point = point
    this.#run = run
  }

  measure(): number {
    return this.#withheld
  }

  isActive(): boolean {
    return this.#unfreeze !== undefined && !this.#ended
  }

  /** A watch that reopens before the view is healed would start in the past, and get the events after all. */
  rewrite({ verb, allowsStale }: ClientRequest, raw: ApiRequest): ApiRequest | undefined {
    if (!this.#ended || !this.#unfreeze || verb !== 'watch' || !allowsStale) return undefined
    return { ...raw, path: raw.path.replace(/([?&]resourceVersion=)0/, '$1') }
  }

  async beforeChange(): Promise<void> {
    const run = this.#run
    if (this.isActive()) run.detour('skip')
    if (run.changes.length + 1 !== this.#point.change) return
    this.#unfreeze = await freezeWatches(run, { verb: ['watch'] })
    run.acted("The operator's watches stopped delivering events")
    run.track(this.#keepWorkloadGoing())
  }

  afterStep(): void {
    this.#made = this.#run.changes.length
  }

  async afterChange(): Promise<void> {
    if (this.isActive() && this.#run.changes.length >= this.#point.through) {
      await untilStaleWorkIsDone(this.#run, this.#run.testbed.settings.settleMs / 2)
      await this.#end()
    }
    await this.#ended
  }

  afterWorkload(): Promise<void> {
    return this.#end()
  }

  /** Cuts short the wait steps that the idle cluster does not meet. A blocked deletion or command can only end the outage. */
  async #keepWorkloadGoing(): Promise<void> {
    const run = this.#run
    const { settings, workload, read } = run.testbed
    const isCommand = 'command' in workload
    const maySkip = !run.references.some((reference) => needsOperator(reference, this.#point, read))
    while (this.isActive()) {
      const change = Math.max(run.changes.length, this.#point.change)
      await untilStaleWorkIsDone(run, settings.settleMs * (isCommand ? 2 : 1))
      const isMade = this.#made === change
      if (run.changes.length !== change || !(isCommand || isMade || targetsOf(run, change, read).some(isDeletion))) continue
      if (isMade && maySkip && change < this.#point.through) await run.hurry()
      if (run.changes.length === change) await this.#end()
    }
  }

  async #end(): Promise<void> {
    if (this.#unfreeze) this.#ended ??= this.#expireWatches(this.#unfreeze)
    await this.#ended
  }

  async #expireWatches(unfreeze: () => Promise<number>): Promise<void> {
    const run = this.#run
    const { operator } = run.testbed
    const { through } = this.#point
    const isWhole = run.changes.length >= through
    operator.awaitWatches(operator.watches())
    const heal = await run.inject({ type: 'view-past' }, { verb: ['watch'] })
    const expired = await heal()
    const events = await unfreeze()
    this.#unfreeze = undefined
    // A watch that stayed open gets its events after all.
    if (expired > 0 && isWhole) this.#withheld = events
    run.acted(`The operator's watches ended with 410 Gone${isWhole ? '' : `, before the workload could make change ${through}`}`)
  }
}
