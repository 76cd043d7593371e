/** Runs the competing clients (see contention.ts) during a chaos plan, and adds what they find to the run's findings. */
import { messageOf } from '../../base/errors.js'
import { matchesGlob } from '../../base/glob.js'
import { outOfScope, type Problem } from '../../base/obligations.js'
import type { Random } from '../../base/random.js'
import { resourceType } from '../../kubernetes/client/resources.js'
import { ignoreNotFound } from '../../kubernetes/client/status-error.js'
import { clientOf, type FaultTarget } from '../fault-target.js'
import { injectedCodes, type Plan } from '../plan/plan.js'
import { refusePlan } from '../plan/plan-reader.js'
import type { RecoveryContext } from '../recovery.js'
import { allContests, Contention } from './contention.js'
import { type ContentionResult, failuresOf, obligationsOfContention } from './result.js'
import { type Contest, usualRefusals } from './round.js'
import type { Route } from './routes.js'

/** The average pause between bursts of requests. With all contests running, it results in a few hundred requests a second. */
const pauseMs = 150
/** A simulated run picks only this many contests at random. Runs with other seeds cover the rest. */
const simulatedContests = 3
/** The minimum time for the checks after the recovery, and the maximum time for removing the clients' namespace. */
const endingMs = 20_000
const cancelledCleanUpMs = 3_000
/** For this long after an API server has restarted, most requests are sent to that server. */
const recoveringMs = 1_500

/** If any of these resources has objects, the cluster may refuse requests by rules that the model does not know. */
const admissionResources = ['mutatingwebhookconfigurations', 'validatingwebhookconfigurations', 'validatingadmissionpolicybindings'].map(
  (resource) => resourceType('admissionregistration.k8s.io/v1', resource, '', false),
)

const hasActiveFault = (cluster: FaultTarget): boolean =>
  cluster.actors().some(({ name, running }) => !running || cluster.faults.faultsOf?.(name).length)

export class ContentionRunner {
  result: ContentionResult | undefined
  readonly #plan: Plan
  readonly #context: RecoveryContext
  readonly #random: Random
  /** See OwnRunOptions.contests. */
  readonly #allowed: readonly string[] | undefined
  #contention: Contention | undefined
  #restarts: { cancel(): void } | undefined
  /** Whether the plan has no faults, or the cluster has recovered from them. */
  #isCalm = false

  /** Throws code 'InvalidPlan'. */
  constructor(plan: Plan, context: RecoveryContext, random: Random, allowed?: readonly string[]) {
    const names = allContests.map(({ name }) => name)
    for (const glob of plan.optionalContests ?? [])
      if (!names.some((name) => matchesGlob(glob, name)))
        refusePlan('optionalContests', `has "${glob}", but the contests are: ${names.join(', ')}`)
    this.#plan = plan
    this.#context = context
    this.#random = random
    this.#allowed = allowed
  }

  async start(): Promise<void> {
    const { cluster, findings, signal } = this.#context
    const { clock, transport, https } = cluster
    const random = this.#random
    const servers = cluster.actors().filter(({ role }) => role === 'apiserver')
    const routes: Route[] = [
      ...servers.map(({ name }) => ({ name, connect: () => clientOf({ clock, transport: cluster.transportTo?.(name) ?? transport }) })),
      ...(https ? [{ name: 'the HTTPS port', connect: () => clientOf({ clock, transport: https }) }] : []),
    ]
    const giveUp = (reason: string): void => findings.doubt({ kind: 'store' }, `cannot start the competing clients: ${reason}`)
    if (servers.length === 0) return giveUp('the cluster has no API server')
    let restarted = { name: '', atMs: Number.NEGATIVE_INFINITY }
    this.#restarts = cluster.onEvent(({ type, actor }) => {
      if (type === 'running' && servers.some(({ name }) => name === actor)) restarted = { name: actor, atMs: clock.monotonic() }
    })
    try {
      this.#contention = await Contention.start({
        ...{ clock, random, routes, signal, pauseMs, contests: this.#contests(), isExcused: await this.#excuses() },
        skipsTrial: this.#allowed !== undefined,
        isUndisturbed: () => this.#isCalm && cluster.name === 'sim' && !hasActiveFault(cluster),
        preferredRoute: () => (clock.monotonic() - restarted.atMs < recoveringMs ? restarted.name : undefined),
      })
      this.#isCalm = this.#plan.steps.length === 0
      if (this.#contention.whyNotStarted && !signal.aborted) giveUp(this.#contention.whyNotStarted)
    } catch (error) {
      giveUp(messageOf(error))
    }
  }

  /** Ends the contests and records the findings. Resolves with the things that no longer work although the cluster has recovered. */
  async finish(leftMs: number, hasRecovered: boolean): Promise<Problem[]> {
    if (!this.#contention || this.result) return []
    const { findings, meter } = this.#context
    this.#isCalm = hasRecovered
    this.result = await this.#contention.finish(Math.max(leftMs, endingMs) * meter.slowdown(), hasRecovered)
    findings.failures.push(...failuresOf(this.result))
    const obligations = obligationsOfContention(this.result, this.#plan.optionalContests)
    findings.obligations.push(...obligations.map((one) => ({ ...one, kind: 'store' as const })))
    return this.result.stalls.map((stall) => ({ ...stall, message: `after the recovery, ${stall.message}` }))
  }

  /** Stops the clients however the run has ended, and removes their objects. */
  async close(): Promise<void> {
    const { cluster, findings, signal } = this.#context
    await this.finish(0, false)
    this.#restarts?.cancel()
    if (this.#allowed) return
    const limitMs = signal.aborted ? cancelledCleanUpMs : endingMs
    const warning = await this.#contention?.cleanUp(cluster.signal?.aborted ? 1 : limitMs)
    if (warning) findings.warnings.push(warning)
  }

  /** Returns a test for the errors that this run's faults or policies can cause, and records that those errors are not checked. */
  async #excuses(): Promise<(code: number, reason: string) => boolean> {
    const { cluster, findings } = this.#context
    const codes = injectedCodes(this.#plan)
    const lists = await Promise.all(
      admissionResources.map((resource) => clientOf(cluster).list(resource, { limit: 1 }).catch(ignoreNotFound)),
    )
    const hasPolicies = lists.some((list) => list?.items.length)
    for (const code of codes.filter((one) => one < 500))
      findings.obligations.push(outOfScope(`whether a response of ${code} was justified: the plan injects such responses`))
    if (hasPolicies) findings.obligations.push(outOfScope('whether a denial was justified: the cluster has admission webhooks or policies'))
    return (code, reason) => codes.includes(code) || (hasPolicies && !usualRefusals.includes(reason))
  }

  /** Chooses the contests of this run, and lists the others as not checked. */
  #contests(): Contest[] {
    const { cluster, findings } = this.#context
    const movesClocks = this.#plan.steps.some(({ fault: { type } }) => type === 'clock-skew' || type === 'clock-jump')
    const possible = allContests.filter(({ needsClocks }) => !(needsClocks && movesClocks))
    const allowed = possible.filter(({ name }) => this.#allowed?.includes(name) ?? true)
    const chosen = cluster.name === 'sim' ? this.#random.shuffle(allowed).slice(0, simulatedContests) : allowed
    for (const contest of allContests.filter((one) => !chosen.includes(one)))
      findings.obligations.push(outOfScope(`contention for ${contest.name}${possible.includes(contest) ? '' : ': the plan moves clocks'}`))
    return chosen
  }
}
