/**
 * Checks the promise of settled() in virtual time. settled() returns a resourceVersion and a list of pending timers, and promises that
 * nothing but heartbeats will be written after that version until the earliest timer is due. An earlier write is reported as a finding.
 */
import { setMaxListeners } from 'node:events'
import { isDeepStrictEqual } from 'node:util'
import { sleep } from '../../../src/base/clock.js'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import type { ScenarioContext } from '../../../src/cluster/sim/scenario-context.js'
import { observeObjects } from '../../../src/cluster/sim/scenarios/observer.js'
import { type SimulateOptions, simulate } from '../../../src/cluster/sim/simulation.js'
import type { ObjectEvent } from '../../../src/faults/verdicts/invariants/observed.js'
import { withoutHeartbeat } from '../../../src/kubernetes/api/meta/heartbeats.js'
import type { Settled } from '../../../src/kubernetes/client/barrier.js'
import type { Loose } from '../../support/resource-harness.js'

/** How early a write may be. A timer's `inMs` is rounded up, and a little time passes before the result of settled() arrives. */
const slackMs = 2
/** The shortest observation, which gives the watch time to deliver writes that have already happened. */
const watchLagMs = 10
/** Limits the calls of settled() in one check(). Without it, an actor that polls often would cause one call for each poll. */
const roundsMax = 20

type Listener = (type: string, object: Loose) => void

interface Write {
  readonly revision: number
  readonly at: number
  readonly text: string
  readonly isEventDeletion: boolean
}

export class Audit {
  readonly findings: string[] = []
  /** How many results of settled() were checked, and for how much virtual time in total the cluster was observed after them. */
  readonly checked = { results: 0, ms: 0 }
  #listener: Listener = () => {}
  readonly #sim: ScenarioContext
  /** The latest version of each object, by uid. */
  readonly #objects = new Map<string, Loose>()
  /** The writes since the last comparison, without heartbeats. */
  readonly #writes: Write[] = []
  /** The actor that made each write, by revision. */
  readonly #writers = new Map<number, string>()

  /** The audit watches the store directly, because the API server makes some writes without a request. */
  constructor(sim: ScenarioContext) {
    this.#sim = sim
    sim.causes.listen(({ actor, object }) => this.#writers.set(Number(object.resourceVersion), actor))
    observeObjects(sim, (event) => this.#record(event))
  }

  /** Passes the store's objects to the listener, and then every change. */
  follow(listener: Listener): void {
    this.#listener = listener
    for (const object of this.#objects.values()) listener('ADDED', object)
  }

  /**
   * Calls `settle`, waits until the earliest listed timer is due, and records a finding if something was written before then. This repeats
   * until `forMs` have passed, at most `roundsMax` times. `after` describes the preceding action, for the text of a finding.
   */
  async check(after: string, forMs: number, settle = this.#sim.settled): Promise<void> {
    const { clock } = this.#sim.context
    const end = clock.monotonic() + forMs
    for (let round = 1; ; round++) {
      const settled = await settle()
      const from = clock.monotonic()
      const quietMs = Math.max(0, Math.min(settled.timers[0]?.inMs ?? forMs, end - from))
      await sleep(clock, Math.max(quietMs, watchLagMs))
      this.#compare(after, settled, from, quietMs)
      if (from >= end || round === roundsMax) return
    }
  }

  #compare(after: string, { resourceVersion, timers: [timer], eventsExpireInMs }: Settled, from: number, quietMs: number): void {
    this.checked.results++
    this.checked.ms += quietMs
    const dueAt = ({ isEventDeletion }: Write): number => {
      const limits = [timer?.inMs, isEventDeletion ? eventsExpireInMs : undefined].filter((ms) => ms !== undefined)
      return from + Math.min(...limits) - slackMs
    }
    const early = this.#writes.splice(0).find((one) => one.revision > Number(resourceVersion) && Math.max(one.at, from) < dueAt(one))
    if (!early) return
    const listed = timer ? `the first timer was in ${timer.inMs} ms (${timer.actor}: ${timer.what})` : 'no timer was listed'
    const writer = this.#writers.get(early.revision) ?? 'apiserver'
    this.findings.push(`${writer} ${early.text} ${Math.round(early.at - from)} ms after settled(), but ${listed}. It followed: ${after}`)
  }

  #record({ type, object, timeMs }: ObjectEvent): void {
    const { uid, name, resourceVersion } = object.metadata
    const old = this.#objects.get(uid)
    const isGone = type === 'DELETED'
    if (isGone) this.#objects.delete(uid)
    else this.#objects.set(uid, object)
    this.#listener(type, object)
    if (!isGone && isHeartbeat(old, object)) return
    const text = `${type.toLowerCase()} ${object.kind} ${object.reason ?? name}`
    this.#writes.push({ revision: Number(resourceVersion), at: timeMs, text, isEventDeletion: isGone && object.kind === 'Event' })
  }
}

function isHeartbeat(old: Loose, object: Loose): boolean {
  if (object.kind === 'Lease' && object.metadata.namespace === 'kube-node-lease') return true
  return Boolean(old) && ['Lease', 'Node'].includes(object.kind) && isDeepStrictEqual(withoutHeartbeat(old), withoutHeartbeat(object))
}

export type AuditResult = Pick<Audit, 'findings' | 'checked'>

/** Runs the scenario on a new simulated cluster. A run that fails, as when the cluster never settles, is a finding too. */
export async function audited(
  options: Omit<SimulateOptions, 'turn'>,
  scenario: (audit: Audit, sim: ScenarioContext) => Promise<void>,
): Promise<AuditResult> {
  setMaxListeners(0)
  let result: AuditResult = { findings: [], checked: { results: 0, ms: 0 } }
  const limits = { virtualMs: 6 * 3_600_000, events: 20_000_000 }
  const { outcome, message } = await simulate({ turn: nextTurn, replicas: 1, limits, ...options }, async (sim) => {
    const audit = new Audit(sim)
    result = audit
    await audit.check('the start', 1_000)
    await scenario(audit, sim)
  })
  return { checked: result.checked, findings: [...result.findings, ...(outcome === 'passed' ? [] : [message])] }
}
