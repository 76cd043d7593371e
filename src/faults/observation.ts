/**
 * The observation period. An application cannot report that it has finished reacting to a fault: a former primary may be wiped long after
 * all pods look healthy. So clients go on until nothing has happened for a while, and only then make their final reads.
 */

import { sleep } from '../base/clock.js'
import { messageOf } from '../base/errors.js'
import { outOfScope } from '../base/obligations.js'
import type { KubeObject } from '../kubernetes/api/meta/object.js'
import { keyOf } from '../kubernetes/client/resources.js'
import { clientOf, type FaultTarget } from './fault-target.js'
import type { Plan } from './plan/plan.js'
import { podsInRole } from './pods/role.js'
import { matchingPods, type PodSelector } from './pods/selector.js'
import type { RecoveryContext } from './recovery.js'
import type { ObservationResult } from './result.js'
import { selectorsOf } from './types/pods.js'
import { formatDuration } from './verdicts/duration.js'
import { describeObject } from './verdicts/invariants/cluster-state.js'
import { ofKind } from './verdicts/invariants/kinds.js'
import { isService, isUp, restartsOf } from './verdicts/invariants/pod-health.js'

/** Values that stay the same in a system at rest. Each key describes a change of its value. */
export type Signs = Iterable<readonly [change: string, value: string]>

/** Common failure detectors and leases run for up to 30 s. */
const periodMsDefault = 35_000
/** A system that is never at rest is observed for this many periods after its recovery. */
const periodsMax = 3
const pollMs = 1_000

export const observationMsOf = ({ observeMs, stableForMs = 0 }: Plan): number => observeMs ?? Math.max(periodMsDefault, stableForMs)

/** Restarts, and the ways in which applications publish a role. */
export function* signsOf(objects: readonly KubeObject[]): Signs {
  for (const object of objects) {
    const pod = ofKind('Pod', object)
    const service = ofKind('Service', object)
    const lease = ofKind('coordination.k8s.io/Lease', object)
    if (pod && isService(pod)) {
      yield [`a restart or change of readiness of ${describeObject(object)}`, `${pod.metadata.uid} ${restartsOf(pod)} ${isUp(pod)}`]
      yield [`new labels of ${describeObject(object)}`, JSON.stringify(pod.metadata.labels ?? {})]
    }
    if (service) yield [`a new selector of ${describeObject(object)}`, JSON.stringify(service.spec?.selector ?? {})]
    if (lease) yield [`a new holder of ${describeObject(object)}`, lease.spec?.holderIdentity ?? '']
  }
}

/** The pods that have each role that the plan's selectors ask for. */
export function rolesOf(cluster: FaultTarget, { steps }: Plan, signal: AbortSignal): Promise<Signs> {
  const selectors = steps
    .flatMap(({ fault }) => ('selector' in fault ? selectorsOf(fault) : []))
    .flatMap(({ selector }) => (selector.role ? selector : []))
  const distinct = [...new Map(selectors.map((selector) => [JSON.stringify(selector), selector])).values()]
  const holdersOf = async (selector: PodSelector): Promise<string> =>
    (await podsInRole({ cluster, signal, details: [] }, await matchingPods(clientOf(cluster), selector), selector.role)).map(keyOf).join()
  return Promise.all(distinct.map((selector) => holdersOf(selector).catch(messageOf))).then((all) => [['a change of role', all.join(' ')]])
}

export class Observation {
  result: ObservationResult | undefined
  readonly #periodMs: number
  readonly #context: RecoveryContext
  readonly #stopped = new AbortController()
  readonly #beganMs: number
  #changedMs: number
  /** When the last complete reading of the signs began. */
  #readMs: number
  #lastChange: string | undefined

  /** Create it when the faults are healed, so that the period overlaps the wait for recovery. `read` must not reject. */
  constructor(periodMs: number, context: RecoveryContext, read: (signal: AbortSignal) => Promise<Signs>) {
    this.#periodMs = periodMs
    this.#context = context
    this.#beganMs = this.#changedMs = this.#readMs = context.meter.awakeMs()
    void this.#follow(read)
  }

  /** Waits for the end of the period, and adds it to the findings. */
  async complete(): Promise<void> {
    const { cluster, meter, findings, signal } = this.#context
    const limitMs = meter.awakeMs() + periodsMax * this.#periodMs + pollMs
    const quietMs = (): number => Math.max(0, this.#readMs - this.#changedMs)
    while (!signal.aborted && quietMs() < this.#periodMs && meter.awakeMs() < limitMs) await sleep(cluster.clock, 100)
    this.stop()
    if (signal.aborted) return
    const periodMs = this.#periodMs
    const observedMs = Math.round(meter.awakeMs() - this.#beganMs)
    const lastChange = this.#lastChange
    this.result = { periodMs, observedMs, quietMs: Math.round(quietMs()), ...(lastChange && { lastChange }) }
    const observed = `${formatDuration(observedMs)} after the faults`
    const isQuiet = quietMs() >= periodMs
    const restless = `the application was never at rest for ${formatDuration(periodMs)}${lastChange ? `; the last event was ${lastChange}` : ''}`
    const rest = isQuiet ? `, the last ${formatDuration(this.result.quietMs)} without errors, restarts or a change of role` : ''
    if (!isQuiet) findings.warnings.push(restless)
    findings.obligations.push(
      { measured: observedMs, met: `the clients went on for ${observed}${rest}`, unmet: 'the time after the faults' },
      outOfScope(`data that is lost later than ${observed}: raise "observe" if your failover timers are longer`),
    )
  }

  stop(): void {
    this.#stopped.abort()
  }

  async #follow(read: (signal: AbortSignal) => Promise<Signs>): Promise<void> {
    const { cluster, meter } = this.#context
    const { signal } = this.#stopped
    for (let before: Map<string, string> | undefined; !signal.aborted; await sleep(cluster.clock, pollMs, signal).catch(() => {})) {
      const readMs = meter.awakeMs()
      const now = new Map(await read(signal))
      const change = before && [...now.keys(), ...before.keys()].find((key) => now.get(key) !== before?.get(key))
      if (change) [this.#changedMs, this.#lastChange] = [meter.awakeMs(), change]
      this.#readMs = readMs
      before = now
    }
  }
}
