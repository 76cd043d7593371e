/** Sends a generated workload, and checks the rules of the desired state whenever it waits for rest, and at its end. */
import { sleep } from '../../../../../base/clock.js'
import { programmingErrorOf } from '../../../../../base/programming-error.js'
import type { Plan } from '../../../../../faults/plan/plan.js'
import { violationsOfBusy } from '../../../../../faults/rest/check.js'
import { tasksOfActors } from '../../../../../faults/rest/tasks.js'
import { describeObject } from '../../../../../faults/verdicts/invariants/cluster-state.js'
import { defaultBounds, type Finding, type Invariant } from '../../../../../faults/verdicts/invariants/invariant.js'
import { selfTestInvariants } from '../../../../../faults/verdicts/invariants/kubernetes/catalog.js'
import { convergence } from '../../../../../faults/verdicts/invariants/kubernetes/convergence.js'
import { wrongBindings } from '../../../../../faults/verdicts/invariants/kubernetes/desired-state/bindings.js'
import { unmetRules } from '../../../../../faults/verdicts/invariants/kubernetes/desired-state/check.js'
import { History } from '../../../../../faults/verdicts/invariants/kubernetes/desired-state/history.js'
import { isRestless } from '../../../../../faults/verdicts/invariants/kubernetes/desired-state/scripts.js'
import { wrongWrites } from '../../../../../faults/verdicts/invariants/kubernetes/desired-state/writes.js'
import { hotLoop } from '../../../../../faults/verdicts/invariants/kubernetes/hot-loop.js'
import { isHeartbeat } from '../../../../../faults/verdicts/invariants/kubernetes/idempotence.js'
import { namespaceEnds } from '../../../../../faults/verdicts/invariants/kubernetes/namespace-ends.js'
import { semanticallyEqual } from '../../../../../kubernetes/api/meta/equality.js'
import type { KubeObject } from '../../../../../kubernetes/api/meta/object.js'
import type { Job } from '../../../../../kubernetes/api/types/batch-v1.js'
import type { PersistentVolume, PersistentVolumeClaim, Pod } from '../../../../../kubernetes/api/types/core-v1.js'
import { claimNames, usesClaim } from '../../../../../kubernetes/api/volumes/claim-users.js'
import { laggingActors } from '../../../../../kubernetes/client/barrier.js'
import {
  cronJobs,
  daemonSets,
  keyOf,
  namespaces,
  nodes,
  podDisruptionBudgets,
  pods,
  type ResourceType,
  resourceQuotas,
  services,
  statefulSets,
} from '../../../../../kubernetes/client/resources.js'
import type { User } from '../../controllers/user.js'
import { mustHold, withoutSkipped } from '../../scenario.js'
import type { ObjectChange } from '../commit-log.js'
import type { CommitLogInvariant } from '../invariants.js'
import type { Run } from '../run.js'
import { drawWorkload } from './draw.js'
import { namesOf, prefix } from './names.js'
import { describeRequest, play, type Request, send } from './request.js'
import { wrongRuntimes } from './runtimes.js'
import type { ThemeName } from './themes.js'

const invariant: CommitLogInvariant = 'DesiredStateReached'
const attemptsMax = 3
/** The other requests wait for the end of the faults, because some rules are exact only then. */
const shareUnderFaults = 0.6
const jobBackOffMs = { first: 10_000, max: 600_000 }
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

/** Other workloads may add Nodes that have no kubelet. */
const hasKubelet = ({ kind, metadata }: KubeObject): boolean => kind === 'Node' && namesOf(nodes).includes(metadata.name)

type Parts = Pick<Run, 'sim' | 'log'>

/** Checks the rules of the desired state on the generated objects in the commit log. */
export class DesiredState {
  readonly #run: Parts
  readonly #faultsEndMs: number
  readonly #cluster = new History()
  readonly #wrongWrites: Finding[] = []
  /** Whether the rules have held since the end of the faults. */
  #hasRecovered = false
  #applied = 0
  #mayBudgetsBeStale = false
  #unmet: readonly Finding[] = []

  constructor(run: Parts, { durationMs, steps }: Pick<Plan, 'durationMs' | 'steps'>) {
    this.#run = run
    this.#faultsEndMs = run.sim.context.clock.monotonic() + durationMs
    this.#cluster.hasTrueClocks = !steps.some(({ fault }) => fault.type.startsWith('clock-'))
  }

  /** Resolves when all rules hold. Rejects with code 'Violated' if they do not within the time limit. */
  async untilMet(): Promise<void> {
    const { sim } = this.#run
    const overdue = await this.#poll(Math.max(0, this.#faultsEndMs - sim.context.clock.monotonic()))
    const unmet = overdue.length > 0 && this.#wrongWrites.length === 0 ? await this.#afterBackOffs(overdue) : overdue
    const violations = unmet.map((finding) => ({ invariant, ...finding }))
    for (const violation of violations) sim.violated(violation)
    mustHold(violations)
    this.#hasRecovered = sim.context.clock.monotonic() >= this.#faultsEndMs
    if (this.#hasRecovered && this.#cluster.recoveredMs === Number.POSITIVE_INFINITY) {
      await untilCachesAreCurrent(this.#run)
      this.#cluster.recoveredMs = sim.context.clock.monotonic()
    }
    if (this.#hasRecovered && this.#mayBudgetsBeStale) this.#mayBudgetsBeStale = !(await recountBudgets(this.#run))
  }

  /** Resolves with no findings once all rules hold, or else with those at the time limit, which starts after `delayMs`. */
  async #poll(delayMs: number): Promise<readonly Finding[]> {
    const { clock } = this.#run.sim.context
    const deadline = clock.monotonic() + delayMs + defaultBounds.convergenceMs
    let waitMs = pollMs.first
    while (this.#check().length > 0 && this.#wrongWrites.length === 0 && clock.monotonic() < deadline) {
      if (waitMs === pollMs.max && this.#mayBudgetsBeStale) await patchAll(this.#run, podDisruptionBudgets, touched(clock.now()))
      await sleep(clock, waitMs)
      waitMs = Math.min(1.5 * waitMs, pollMs.max)
    }
    if (this.#wrongWrites.length > 0) return this.#wrongWrites
    return this.#unmet.length > 0 ? this.#allUnmet() : []
  }

  /**
   * As upstream, no event tells a controller that a refused create would now succeed, and its back-off can last 1000 s. A Job's back-offs
   * can also add up to more than the time limit. The wait excuses the findings only if something is then created. A retry that only corrects
   * a status shows that the controller had missed a change, unless a fault has made the last write of that status fail.
   * Only a Job's back-off extends the limit more than once.
   */
  async #afterBackOffs(overdue: readonly Finding[], isFirst = true): Promise<readonly Finding[]> {
    const { sim, log } = this.#run
    const seen = this.#applied
    const keys = overdue.flatMap(({ objects }) => objects).map((object) => object.split(' ')[1])
    const timers = await tasksOfActors(sim.supervisor, ['timer'])
    const retries = timers.filter(({ isRetry, what, inMs = 0 }) => {
      const key = what.split(' ')[1] ?? ''
      return keys.includes(key) && ((isRetry && isFirst) || inMs <= this.#jobBackOffMs(key))
    })
    if (retries.length === 0) return overdue
    const unmet = await this.#poll(Math.max(...retries.map(({ inMs = 0 }) => inMs)))
    const hasCreated = log.objects.slice(seen).some((write) => write.type === 'ADDED' && isGenerated(write.object) && !isHeartbeat(write))
    if (!hasCreated && this.#hasRecovered) return overdue
    return hasCreated && unmet.length > 0 && this.#wrongWrites.length === 0 ? this.#afterBackOffs(unmet, false) : unmet
  }

  /** How long the Job with this key may wait before it replaces a failed pod. */
  #jobBackOffMs(key: string): number {
    const [namespace, name = ''] = key.split('/')
    const job = this.#cluster.get<Job>('batch/Job', namespace, name)
    const failed = job?.status?.failed ?? 0
    const mayRetry = failed > 0 && failed <= (job?.spec?.backoffLimit ?? 0)
    return mayRetry ? Math.min(jobBackOffMs.first * 2 ** (failed - 1), jobBackOffMs.max) : Number.NEGATIVE_INFINITY
  }

  /** Returns some of the findings, and none only if all rules hold. It begins with the objects that were not at rest the last time. */
  #check(): readonly Finding[] {
    const changes = this.#run.log.objects.slice(this.#applied)
    this.#applied += changes.length
    for (const change of changes) {
      this.#cluster.apply(change)
      if (isGenerated(change.object)) this.#wrongWrites.push(...wrongBindings(change, this.#cluster), ...wrongWrites(change, this.#cluster))
    }
    this.#mayBudgetsBeStale ||= changes.some(isMissedByBudgets)
    const suspects = this.#unmet.slice(0, 1).flatMap(({ objects }) => objects)
    const again = unmetRules(
      this.#generated().filter((object) => suspects.includes(describeObject(object))),
      this.#cluster,
    )
    this.#unmet = again.length > 0 ? again : this.#allUnmet()
    return this.#unmet
  }

  #generated(): KubeObject[] {
    return this.#cluster.everything().filter((object) => hasKubelet(object) || (object.kind !== 'Event' && isGenerated(object)))
  }

  #allUnmet(): Finding[] {
    const unmet = unmetRules(this.#generated(), this.#cluster)
    return unmet.length > 0 ? unmet : wrongRuntimes(this.#cluster, this.#run.sim.machineOf)
  }
}

/** As upstream, a budget is not recounted when a pod is relabelled away from it, or for most changes to the owners of its pods. */
function isMissedByBudgets({ type, object, previous }: ObjectChange): boolean {
  const isChanged = (field: 'labels' | 'ownerReferences'): boolean => !semanticallyEqual(object.metadata[field], previous?.metadata[field])
  if (object.kind === 'Pod') return previous !== undefined && isChanged('labels')
  const isOwner = ['Deployment', 'ReplicaSet', 'StatefulSet'].includes(object.kind)
  return (
    object.kind === 'ReplicationController' || (isOwner && previous !== undefined && (type === 'DELETED' || isChanged('ownerReferences')))
  )
}

/** Call it after the faults. Rejects with code 'Violated' if a cache does not catch up. */
async function untilCachesAreCurrent({ sim: { context, supervisor } }: Parts): Promise<void> {
  const { clock } = context
  const deadline = clock.monotonic() + defaultBounds.convergenceMs
  const lagging = (): ReturnType<typeof laggingActors> => laggingActors({ context, clock, supervisor }, defaultBounds.convergenceMs)
  let busy = await lagging()
  // An actor that hangs is reported at once, although the supervisor will replace it.
  while (busy.length > 0 && clock.monotonic() < deadline) busy = await sleep(clock, pollMs.max).then(lagging)
  mustHold(violationsOfBusy(busy))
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

async function patchAll(run: Parts, resource: ResourceType, body: object, isChosen = (_: KubeObject) => true): Promise<void> {
  for (const { metadata } of run.log.objectsAt(resource.kind, run.log.revision).filter(isGenerated).filter(isChosen)) {
    const { namespace = '', name } = metadata
    await sendDespiteFaults(run, { resource, namespace, name, verb: 'patch', body, after: 'responses', delayMs: 0 })
  }
}

/** Resolves with whether there are budgets, and each will now be recounted from caches that have all earlier changes. */
async function recountBudgets(run: Parts): Promise<boolean> {
  const budgets = (): KubeObject[] => run.log.objectsAt(podDisruptionBudgets.kind, run.log.revision).filter(isGenerated)
  if (budgets().length === 0) return false
  await untilCachesAreCurrent(run)
  const nowMs = run.sim.context.clock.now()
  await patchAll(run, podDisruptionBudgets, touched(nowMs))
  return budgets().every(({ metadata }) => metadata.annotations?.['touched'] === String(nowMs))
}

/** As upstream, the volume of such a pod stays attached only until the attach-detach controller restarts. */
function hasLostClaim({ log }: Parts, pod: Pod): boolean {
  const claims = log.objectsAt('PersistentVolumeClaim', log.revision) as PersistentVolumeClaim[]
  const isUsable = (name: string): boolean =>
    claims.some((claim) => keyOf(claim) === `${pod.metadata.namespace}/${name}` && claim.status?.phase === 'Bound' && usesClaim(pod, claim))
  return pod.spec?.nodeName !== undefined && !claimNames(pod).every(isUsable)
}

/** Call it as the faults begin. The rules compare no timestamps, so the workload waits for the end of any clock fault. */
export async function runGenerated(run: Run, user: User, themes: readonly ThemeName[], plan: Plan): Promise<void> {
  const { sim, options } = run
  const drawn = drawWorkload(options.seed, themes)
  const requests = withoutSkipped(options, drawn, describeRequest)
  const isEarly = (request: Request): boolean => drawn.indexOf(request) < shareUnderFaults * drawn.length
  const rules = new DesiredState(run, plan)
  const faultsEnded = sleep(sim.context.clock, plan.durationMs)
  await user.clockFaultsEnded
  for (const name of namesOf(namespaces)) await user.create(namespaces, name)
  const player = {
    clock: sim.context.clock,
    send: (request: Request) => sendDespiteFaults(run, request),
    untilRest: () => rules.untilMet(),
  }
  await play(requests.filter(isEarly), player)
  await faultsEnded
  await play(
    requests.filter((request) => !isEarly(request)),
    player,
  )
  // A deadline ends the crash loops. A CronJob would apply a new schedule to the past at its next reconcile, as upstream.
  await patchAll(run, pods, { spec: { activeDeadlineSeconds: 1 } }, (pod) => isRestless(pod as Pod) || hasLostClaim(run, pod as Pod))
  await patchAll(run, cronJobs, { spec: { suspend: true } })
  await rules.untilMet()
  // A controller that saw a patch before the events that it has yet to receive would count the old state.
  await untilCachesAreCurrent(run)
  for (const [resource, body] of lastPatches) await patchAll(run, resource, body)
}
