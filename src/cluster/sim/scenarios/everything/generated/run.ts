/** Sends a generated workload, and checks the rules of the desired state whenever it waits for rest, and at its end. */
import { sleep } from '../../../../../base/clock.js'
import { programmingErrorOf } from '../../../../../base/programming-error.js'
import { tasksOfActors } from '../../../../../faults/rest/tasks.js'
import { ClusterState } from '../../../../../faults/verdicts/invariants/cluster-state.js'
import { defaultBounds, type Finding, type Invariant } from '../../../../../faults/verdicts/invariants/invariant.js'
import { selfTestInvariants } from '../../../../../faults/verdicts/invariants/kubernetes/catalog.js'
import { convergence } from '../../../../../faults/verdicts/invariants/kubernetes/convergence.js'
import { wrongBindings } from '../../../../../faults/verdicts/invariants/kubernetes/desired-state/bindings.js'
import { unmetRules } from '../../../../../faults/verdicts/invariants/kubernetes/desired-state/check.js'
import { hotLoop } from '../../../../../faults/verdicts/invariants/kubernetes/hot-loop.js'
import { isHeartbeat } from '../../../../../faults/verdicts/invariants/kubernetes/idempotence.js'
import { namespaceEnds } from '../../../../../faults/verdicts/invariants/kubernetes/namespace-ends.js'
import { semanticallyEqual } from '../../../../../kubernetes/api/meta/equality.js'
import type { KubeObject } from '../../../../../kubernetes/api/meta/object.js'
import type { PersistentVolume } from '../../../../../kubernetes/api/types/core-v1.js'
import { laggingActors } from '../../../../../kubernetes/client/barrier.js'
import {
  daemonSets,
  namespaces,
  podDisruptionBudgets,
  type ResourceType,
  resourceQuotas,
  services,
  statefulSets,
} from '../../../../../kubernetes/client/resources.js'
import type { User } from '../../controllers/user.js'
import { mustHold, withoutSkipped } from '../../scenario.js'
import type { CommitLogInvariant } from '../invariants.js'
import type { Run } from '../run.js'
import { drawWorkload } from './draw.js'
import { namesOf, prefix } from './objects.js'
import { describeRequest, play, type Request, send } from './request.js'
import type { ThemeName } from './themes.js'

const invariant: CommitLogInvariant = 'DesiredStateReached'
const attemptsMax = 3
const pollMs = { first: 20, max: 1_000 }

export function isGenerated(object: KubeObject): boolean {
  const { name, namespace } = object.metadata
  return [namespace ?? name, (object as PersistentVolume).spec?.claimRef?.namespace].some((one) => one?.startsWith(prefix))
}

/** Hides the changes of generated objects from an invariant, except those of these types. */
const hiding = (original: Invariant, ...shown: readonly string[]): Invariant => ({
  ...original,
  begin(bounds) {
    const checker = original.begin(bounds)
    return {
      ...checker,
      observe: (change, cluster) =>
        isGenerated(change.object) && !shown.includes(change.type) ? undefined : checker.observe?.(change, cluster),
    }
  },
})

/** A workload can roll one Deployment out many times in a minute, so generated objects have a higher limit on writes. */
const tolerantHotLoop: Invariant = {
  ...hotLoop,
  begin(bounds) {
    const usual = hotLoop.begin(bounds)
    const tolerant = hotLoop.begin({ ...bounds, writesPerMinuteMax: 4 * bounds.writesPerMinuteMax })
    return { observe: (change, cluster) => (isGenerated(change.object) ? tolerant : usual).observe?.(change, cluster) }
  },
}

/** A generated object may be blocked for good. The rules of the desired state allow for that, and replace two time limits that do not. */
export const invariantsBesideGenerated: readonly Invariant[] = selfTestInvariants.map((one) => {
  if (one === hotLoop) return tolerantHotLoop
  if (one === convergence) return hiding(one)
  return one === namespaceEnds ? hiding(one, 'ADDED', 'DELETED') : one
})

type Parts = Pick<Run, 'sim' | 'log'>

/** Checks the rules of the desired state on the generated objects in the commit log. */
export class DesiredState {
  readonly #run: Parts
  readonly #faultsEndMs: number
  readonly #cluster = new ClusterState()
  readonly #wrongBindings: Finding[] = []
  /** Whether the rules have held since the end of the faults. */
  #hasRecovered = false
  #applied = 0
  #hasRelabelledPod = false
  #unmet: readonly Finding[] = []

  constructor(run: Parts, faultsMs: number) {
    this.#run = run
    this.#faultsEndMs = run.sim.context.clock.monotonic() + faultsMs
  }

  /** Resolves when all rules hold. Rejects with code 'Violated' if they do not within the time limit. */
  async untilMet(): Promise<void> {
    const { sim } = this.#run
    const overdue = await this.#poll(Math.max(0, this.#faultsEndMs - sim.context.clock.monotonic()))
    const unmet = overdue.length > 0 ? await this.#afterBackOffs(overdue) : []
    const violations = unmet.map((finding) => ({ invariant, ...finding }))
    for (const violation of violations) sim.violated(violation)
    mustHold(violations)
    this.#hasRecovered = sim.context.clock.monotonic() >= this.#faultsEndMs
  }

  /** Resolves with no findings once all rules hold, or else with those at the time limit, which starts after `delayMs`. */
  async #poll(delayMs: number): Promise<readonly Finding[]> {
    const { clock } = this.#run.sim.context
    const deadline = clock.monotonic() + delayMs + defaultBounds.convergenceMs
    let waitMs = pollMs.first
    while (this.#check().length > 0 && clock.monotonic() < deadline) {
      // As upstream, a budget is not recounted when a pod is relabelled away from it.
      if (waitMs === pollMs.max && this.#hasRelabelledPod) await patchAll(this.#run, podDisruptionBudgets, touched(clock.now()))
      await sleep(clock, waitMs)
      waitMs = Math.min(1.5 * waitMs, pollMs.max)
    }
    return this.#unmet
  }

  /**
   * As upstream, no event tells a controller that a refused create would now succeed, and its back-off can last 1000 s. The wait excuses
   * the findings only if something is then created. A retry that only corrects a status shows that the controller had missed a change,
   * unless a fault has made the last write of that status fail.
   */
  async #afterBackOffs(overdue: readonly Finding[]): Promise<readonly Finding[]> {
    const { sim, log } = this.#run
    const seen = this.#applied
    const keys = overdue.flatMap(({ objects }) => objects).map((object) => object.split(' ')[1])
    const timers = await tasksOfActors(sim.supervisor, ['timer'])
    const retries = timers.filter(({ isRetry, what }) => isRetry && keys.includes(what.split(' ')[1]))
    if (retries.length === 0) return overdue
    const unmet = await this.#poll(Math.max(...retries.map(({ inMs = 0 }) => inMs)))
    const hasCreated = log.objects.slice(seen).some((write) => write.type === 'ADDED' && isGenerated(write.object) && !isHeartbeat(write))
    return hasCreated || !this.#hasRecovered ? unmet : overdue
  }

  #check(): readonly Finding[] {
    const changes = this.#run.log.objects.slice(this.#applied)
    this.#applied += changes.length
    for (const change of changes) {
      this.#cluster.apply(change)
      if (isGenerated(change.object)) this.#wrongBindings.push(...wrongBindings(change, this.#cluster))
    }
    this.#hasRelabelledPod ||= changes.some(
      ({ object, previous }) => object.kind === 'Pod' && previous && !semanticallyEqual(object.metadata.labels, previous.metadata.labels),
    )
    if (changes.length > 0)
      this.#unmet = [...this.#wrongBindings, ...unmetRules(this.#cluster.everything().filter(isGenerated), this.#cluster)]
    return this.#unmet
  }
}

/** Gives up after a few attempts, because no other request depends on this one. */
async function sendDespiteFaults({ sim }: Parts, request: Request): Promise<void> {
  for (let attempt = 1; attempt <= attemptsMax; attempt++) {
    try {
      await send(sim.client, request)
      return
    } catch (error) {
      if (programmingErrorOf(error)) sim.context.crash(error)
      await sleep(sim.context.clock, 100 * attempt)
    }
  }
}

const touched = (atMs = 0): object => ({ metadata: { annotations: { touched: String(atMs) } } })

/**
 * As upstream, some things stay out of date until the next reconcile: a DaemonSet's counts after a NoSchedule taint, a budget's counts, a
 * StatefulSet's revisions and a Service's endpoints after a user has changed them, and a quota's usage after an uncharged create.
 * These patches cause a reconcile, so that a later restart finds nothing to do.
 */
const lastPatches = [
  [daemonSets, touched()],
  [statefulSets, touched()],
  [services, touched()],
  [podDisruptionBudgets, touched()],
  [resourceQuotas, { spec: { hard: { secrets: '9' } } }],
] as const

async function patchAll(run: Parts, resource: ResourceType, body: object): Promise<void> {
  for (const { metadata } of run.log.objectsAt(resource.kind, run.log.revision).filter(isGenerated)) {
    const { namespace = '', name } = metadata
    await sendDespiteFaults(run, { resource, namespace, name, verb: 'patch', body, after: 'responses', delayMs: 0 })
  }
}

/** Call it as the faults begin. The rules compare no timestamps, so the workload waits for the end of any clock fault. */
export async function runGenerated(run: Run, user: User, themes: readonly ThemeName[], faultsMs: number): Promise<void> {
  const { sim, options } = run
  const requests = withoutSkipped(options, drawWorkload(options.seed, themes), describeRequest)
  const rules = new DesiredState(run, faultsMs)
  const faultsEnded = sleep(sim.context.clock, faultsMs)
  await user.clockFaultsEnded
  for (const name of namesOf(namespaces)) await user.create(namespaces, name)
  await play(requests, { clock: sim.context.clock, send: (request) => sendDespiteFaults(run, request), untilRest: () => rules.untilMet() })
  await faultsEnded
  await rules.untilMet()
  // A controller that saw a patch before the events that it has yet to receive would count the old state.
  await laggingActors({ context: sim.context, clock: sim.context.clock, supervisor: sim.supervisor }, defaultBounds.reactionMs)
  for (const [resource, body] of lastPatches) await patchAll(run, resource, body)
}
