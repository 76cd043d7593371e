/** One reset: hold, restore, forget, compare. src/cluster/threads/README.md explains the order. */

import { eitherSignal } from '../../../../base/abort.js'
import { sleep } from '../../../../base/clock.js'
import { CodedError } from '../../../../base/errors.js'
import { formatDuration } from '../../../../kubernetes/api/meta/duration.js'
import { transportAnnotation } from '../../../../kubernetes/api/meta/joined-nodes.js'
import { isActorPod } from '../../../../kubernetes/api/pods/actor-pods.js'
import { isPodTerminal } from '../../../../kubernetes/api/pods/phase.js'
import type { ApiServerProtocol } from '../../../../kubernetes/apiserver/protocol.js'
import { type BarrierOptions, type BarrierResult, barrier, describeBusy, participants } from '../../../../kubernetes/client/barrier.js'
import { isReady } from '../is-ready.js'
import { decode, encode, type Keyspace, prefixes, type Snapshot } from '../keyspace.js'
import type { Unstructured } from '../kinds.js'
import { type Changed, compare, differenceOf, isEndpointsKey, type ResetDifference } from './compare.js'
import { askKubelets, type KubeletReports } from './kubelet-reports.js'
import { isJoined } from './live-keys.js'
import { isServer, type Phases } from './phases.js'
import { type PodFacts, type PodsByKey, planRestore, type RestorePlan } from './restore-plan.js'
import type { ResetNode, ResetTarget } from './target.js'

export interface Saved<Node> {
  snapshot: Snapshot
  /** The latest revision at which the store was known to match the snapshot. */
  revision: number
  /** The actors had no work, and no fault kept them from it. */
  readonly isSettled: boolean
  readonly nodes: readonly Node[]
  readonly faults: readonly string[]
  /** The number of changes to pods before it. */
  readonly podChanges: number
  /** The sum of the clock's advances before it. */
  readonly clockOffsetMs: number
}

export interface ResetParts<Node extends ResetNode> {
  readonly cluster: ResetTarget<Node>
  readonly keyspace: Keyspace
  readonly phases: Phases
  /** By UID, the number of each pod's last change through cluster.pods. */
  readonly changedPods: Map<string, number>
}

interface ResetCall extends Pick<BarrierOptions, 'onBusy'> {
  readonly signal: AbortSignal
  /** Names the current step, for errors. */
  onStep(step: string): void
}

/** An operator cannot say that it has seen the restored objects. Its writes are refused for this long after they were written. */
const watcherGraceMs = 100
/** A real pod may need a write in order to become Ready, so the writers are held only this long after its first probe. */
const heldStartMs = 5_000
/** Half of a call's default time-out. */
const heldMsMax = 15_000
const namedMax = 10

const writesWhenRestored = (role: string): boolean => role === 'kubelet' || isServer(role)

export class Reset<Node extends ResetNode> {
  readonly #parts: ResetParts<Node>
  readonly #saved: Saved<Node>
  readonly #call: ResetCall

  constructor(parts: ResetParts<Node>, saved: Saved<Node>, call: ResetCall) {
    this.#parts = parts
    this.#saved = saved
    this.#call = call
  }

  async run(): Promise<void> {
    const { signal, onStep } = this.#call
    signal.throwIfAborted()
    onStep('restoring nodes')
    const rebooted = await this.#parts.cluster.nodes.stopOthers(this.#saved.nodes)
    signal.throwIfAborted()
    const starting = await this.#restore(rebooted, new Map())
    if (starting.size === 0) return
    // These pods may be waiting for any writer. The checkpoint is restored around them once they are Ready.
    await this.#untilPodsReady(starting, signal)
    await this.#restore([], starting)
  }

  /** Returns the pods that run again if it has stopped before the comparison because of them. It does not stop for `started` pods. */
  #restore(rebooted: readonly string[], started: PodsByKey): Promise<PodsByKey> {
    const { phases, keyspace, cluster } = this.#parts
    return this.#whileHeld(rebooted, started).finally(async () => {
      await phases.release()
      await keyspace.fenceAborted(cluster.stopping)
    })
  }

  async #whileHeld(rebooted: readonly string[], started: PodsByKey): Promise<PodsByKey> {
    const { cluster, keyspace, phases, changedPods } = this.#parts
    const { signal, onStep } = this.#call
    const saved = this.#saved
    onStep('waiting for the writes in flight')
    await phases.hold(signal)

    onStep('writing to the store')
    const [{ snapshot: before, revision: heldAt }, reports] = await Promise.all([
      keyspace.read(signal),
      askKubelets(cluster, saved.snapshot, signal),
    ])
    const plan = planRestore(saved.snapshot, before, this.#podFacts(before, rebooted, reports), started)
    const written = Math.max(heldAt, await keyspace.write(plan.writes, signal))
    const restoredAt = cluster.clock.monotonic()
    saved.snapshot = plan.saved
    // These pods have been removed or replaced, and their UIDs never return.
    for (const [uid, change] of changedPods) if (change > saved.podChanges) changedPods.delete(uid)
    cluster.onRestored()

    // An API server has controllers of its own, which must not act on the objects from before the reset.
    await this.#barrier('updating the API servers', { revision: written, includes: isServer, kinds: ['cache'] })
    await phases.open('restored')
    onStep('restoring nodes')
    for (const node of saved.nodes) if (node.running) await cluster.nodes.start(node)
    const restored = await this.#barrier('restoring pods', { revision: written, includes: writesWhenRestored })
    if (!(await this.#awaitRerunPods(plan.rerun, started.size === 0))) return plan.rerun

    await phases.open('restarted')
    const { watchedRevision } = await this.#barrier('waiting for controllers', {
      revision: plan.rerun.size === 0 ? Number(restored.resourceVersion) : undefined,
      ...(!saved.isSettled && { patienceMs: cluster.patienceMs() }),
    })
    const graceMs = restoredAt + watcherGraceMs - cluster.clock.monotonic()
    if (watchedRevision > saved.revision && graceMs > 0) await sleep(cluster.clock, graceMs, signal)

    onStep('comparing with the checkpoint')
    const { snapshot, revision } = await keyspace.read(signal)
    await this.#verify(compare(saved.snapshot, snapshot))
    saved.revision = revision
    this.#adoptNewRuns(plan, snapshot)
    return new Map()
  }

  /** Waits until the call's time-out, unless the checkpoint's own faults may keep the actors from finishing. */
  async #barrier(step: string, options: Partial<BarrierOptions> = {}): Promise<BarrierResult> {
    const { cluster, phases } = this.#parts
    const { context, supervisor } = cluster
    const { signal, onStep, onBusy } = this.#call
    onStep(step)
    const patienceMs = cluster.hasFaults() ? cluster.patienceMs() : Number.POSITIVE_INFINITY
    const defaults = { kinds: cluster.restingKinds, reset: phases.state, patienceMs, signal, onBusy }
    const result = await barrier({ context, supervisor, clock: cluster.clock }, { ...defaults, ...options })
    if (result.busy.length > 0)
      context.log.warn('reset() went on before the cluster had settled', { step, busy: describeBusy(result.busy) })
    return result
  }

  #podFacts(current: Snapshot, rebooted: readonly string[], reports: KubeletReports): PodFacts {
    const { cluster, changedPods } = this.#parts
    const saved = this.#saved
    const nodeOf = (name: string): Unstructured | undefined => decode(saved.snapshot.get(prefixes.nodes + name))
    const isRunning = new Map(saved.nodes.map(({ name, running }) => [name, running]))
    const runsElsewhere = (node: Unstructured | undefined): boolean =>
      isJoined(node) || transportAnnotation in (node?.metadata.annotations ?? {})
    const hasJoined = (): boolean => [...current].some(([key, item]) => key.startsWith(prefixes.nodes) && isJoined(decode(item)))
    let mayHaveRunElsewhere: boolean | undefined
    return {
      hasKubelet(pod) {
        const { nodeName } = pod.spec
        if (pod.metadata.annotations?.['kubernetes.io/config.mirror'] || isActorPod(pod)) return false
        // A joined node that has run the pod since is not part of the reset, and would not run the same UID again.
        if (!nodeName) return (mayHaveRunElsewhere ??= hasJoined())
        return isRunning.get(nodeName) ?? runsElsewhere(nodeOf(nodeName))
      },
      isLost: (pod) =>
        rebooted.includes(pod.spec.nodeName) ||
        reports.lost.has(pod.metadata.uid) ||
        (changedPods.get(pod.metadata.uid ?? '') ?? 0) > saved.podChanges,
      canResume: (pod) =>
        this.#isSimulated(pod) &&
        (reports.byNode.get(pod.spec.nodeName)?.isHeld ?? cluster.supervisor.incarnation(`kubelet-${pod.spec.nodeName}`)?.isReady === true),
      newUid: () => cluster.newUid(),
    }
  }

  #isSimulated({ spec }: Unstructured): boolean {
    const node = decode(this.#saved.snapshot.get(prefixes.nodes + spec.nodeName))
    return node?.status?.nodeInfo?.containerRuntimeVersion?.startsWith('troupe-sim:') === true
  }

  /** Returns false if real pods are still starting and `mayGiveWay` is set. The controllers do not see that the pods were not Ready. */
  async #awaitRerunPods(rerun: PodsByKey, mayGiveWay: boolean): Promise<boolean> {
    if (rerun.size === 0) return true
    const late = new AbortController()
    const areSimulated = [...rerun.values()].every((pod) => this.#isSimulated(pod))
    const heldMs = Math.min(heldMsMax, heldStartMs + Math.max(...[...rerun.values()].map(probeDelayMsOf)))
    const timer = mayGiveWay && !areSimulated ? this.#parts.cluster.clock.after(heldMs, () => late.abort()) : undefined
    try {
      await this.#untilPodsReady(rerun, eitherSignal(this.#call.signal, late.signal))
    } catch (error) {
      if (late.signal.aborted) return false
      throw error
    } finally {
      timer?.cancel()
      late.abort()
    }
    await this.#barrier('restoring pods', { includes: writesWhenRestored })
    return true
  }

  async #untilPodsReady(rerun: PodsByKey, signal: AbortSignal): Promise<void> {
    for (const { metadata } of [...rerun.values()].filter(isReady)) {
      const { name, namespace = '' } = metadata
      this.#call.onStep(`waiting for pod ${namespace}/${name} to be ready again`)
      await this.#parts.cluster.untilPod(namespace, name, (pod) => !pod || isReady(pod) || isPodTerminal(pod), signal)
    }
  }

  /** Pods that ran again have new containers and addresses, which the next reset must keep. */
  #adoptNewRuns({ rerun }: RestorePlan, current: Snapshot): void {
    const { snapshot } = this.#saved
    const ready = [...rerun].filter(([, pod]) => isReady(pod)).map(([key]) => ({ key, now: decode(current.get(key)) }))
    if (ready.length === 0 || !ready.every(({ now }) => now && isReady(now))) return
    for (const { key, now } of ready) {
      const item = snapshot.get(key)
      if (item) snapshot.set(key, { ...item, value: encode({ ...(decode(item) as Unstructured), status: now?.status }) })
    }
    for (const [key, item] of current) if (isEndpointsKey(key) && snapshot.has(key)) snapshot.set(key, item)
  }

  /** Whether the actors are known to have had no work left at the checkpoint. Only then do their own writes count as differences. */
  #wasAtRest(): boolean {
    const { snapshot, isSettled, nodes } = this.#saved
    const hasEncryptedPods = [...snapshot].some(([key, item]) => key.startsWith(prefixes.pods) && !decode(item))
    // A kubelet registers a deleted Node again with its next status update.
    const hasUnregisteredNode = nodes.some(({ name, running }) => running && !snapshot.has(prefixes.nodes + name))
    return isSettled && !this.#parts.cluster.isHub && !hasEncryptedPods && !hasUnregisteredNode
  }

  /** Throws 'ResetIncomplete'. */
  async #verify(changed: readonly Changed[]): Promise<void> {
    if (changed.length === 0) return
    const { cluster } = this.#parts
    const { context, supervisor } = cluster
    const { clockOffsetMs } = this.#saved
    const params = { keys: changed.map(({ key }) => key) }
    const servers = participants(supervisor, isServer).map(({ spec }) => context.actor<ApiServerProtocol>(spec.start.name))
    const writers = await Promise.all(
      servers.map((server) => server.call('writers', params, { signal: this.#call.signal }).catch(() => [])),
    )
    const wasAtRest = this.#wasAtRest()
    const differences = changed.flatMap((one, i) => {
      const own = writers.flatMap((known) => known[i] ?? [])
      return own.length > 0 && !wasAtRest ? [] : differenceOf(one, own)
    })
    if (differences.length === 0) return
    throw new CodedError('ResetIncomplete', describeDifferences(differences, cluster.clockOffsetMs() - clockOffsetMs), {
      details: { differences },
    })
  }
}

function probeDelayMsOf({ spec: { initContainers = [], containers } }: Unstructured): number {
  const probes = [...initContainers, ...containers].flatMap(({ startupProbe, readinessProbe }) => [startupProbe, readinessProbe])
  return 1000 * Math.max(...probes.map((probe) => probe?.initialDelaySeconds ?? 0))
}

function describeDifferences(differences: readonly ResetDifference[], advancedMs: number): string {
  const lines = differences
    .slice(0, namedMax)
    .map(
      ({ object, change, fields, writers }) =>
        `${object} was ${change} by ${writers.join(' and ') || 'an unknown writer'}${fields.length > 0 ? ` (${fields.join(', ')})` : ''}`,
    )
  if (differences.length > namedMax) lines.push(`and ${differences.length - namedMax} more`)
  const clock = ` The clock has been advanced by ${formatDuration(advancedMs)} since the checkpoint, and a reset does not take it back.`
  return `the cluster differs from the checkpoint: ${lines.join('; ')}.${advancedMs > 0 ? clock : ''}`
}
