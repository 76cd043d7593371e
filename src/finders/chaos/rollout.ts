/** Waits for the applied workloads, pods and Jobs to become ready, and reports what blocks them as soon as that is known. */
import { setTimeout as sleep } from 'node:timers/promises'
import { CodedError, codeOf } from '../../base/errors.js'
import { grouped } from '../../base/lists.js'
import type { Unstructured } from '../../cluster/threads/handle/kinds.js'
import type { CallOptions } from '../../cluster/threads/handle/options.js'
import type { Cluster } from '../../cluster/threads/types.js'
import { shortLine } from '../../faults/verdicts/diagnostics/log-excerpt.js'
import type { DiagnosticsRecorder } from '../../faults/verdicts/diagnostics/recorder.js'
import { answerLines, flatten, gistOf, statedOnce } from '../../faults/verdicts/diagnostics/repeats.js'
import { formatDuration } from '../../faults/verdicts/duration.js'
import { containersOf, hasCompleted, isService, isUp, upForMs } from '../../faults/verdicts/invariants/pod-health.js'
import { obstacleOf, refusalsIn, whyUnready } from '../../faults/verdicts/set-up.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import type { Event, Pod } from '../../kubernetes/api/types/core-v1.js'
import { events, pods, secrets } from '../../kubernetes/client/resources.js'
import type { Explanation } from '../../kubernetes/why/explanation.js'

export interface RolloutOptions extends CallOptions {
  /** Waits for the whole timeout even while nothing can start. */
  readonly isPatient?: boolean
  readonly onNotice?: (text: string) => void
}

export const rolloutMsDefault = 300_000
const pollMs = 250
/** The least time without progress before the wait gives up. It allows three restarts of a container that waits for another service. */
const blockedMsMin = 45_000
/** A restarted container counts as progress once it has run for this long, because it may then be past its error. */
const runningMsMin = 5_000
const podsShown = 3
const answersMax = 20
const answerMsMax = 3_000
const linesShown = 10

export const currentOf = (cluster: Cluster, object: Unstructured, limits: CallOptions): Promise<Unstructured | undefined> =>
  cluster.client.get(object, limits).catch((error: unknown) => (codeOf(error) === 'NotFound' ? undefined : Promise.reject(error)))

/**
 * Waits until all `applied` objects are ready. The timeout restarts whenever one of them becomes ready. Rejects with code 'StartFailed' or
 * 'WaitTimeout'.
 */
export async function awaitRollout(
  cluster: Cluster,
  recorder: DiagnosticsRecorder,
  applied: readonly Unstructured[],
  options: RolloutOptions,
): Promise<void> {
  const { timeoutMs = rolloutMsDefault, signal = new AbortController().signal, isPatient, onNotice } = options
  const explain = explainer(cluster, recorder, signal)
  const isNear = ({ metadata }: Pod): boolean => applied.some((one) => one.metadata.namespace === metadata.namespace)
  const began = performance.now()
  const reported = new Set<string | undefined>()
  const isNews = ({ uid }: { readonly uid?: string | undefined }): boolean => !reported.has(uid) && Boolean(reported.add(uid))
  let awaited = applied
  let readyAt = began
  let movedAt = began
  for (; ; await sleep(pollMs, undefined, { signal })) {
    const current = await Promise.all(awaited.map((one) => currentOf(cluster, one, { signal })))
    const [allPods, allEvents] = await Promise.all([recorder.list(pods, signal), recorder.list(events, signal)])
    // A pod that runs to completion is ready while it runs, and can still fail.
    const failed = allPods.find(
      ({ metadata, status }) => status?.phase === 'Failed' && applied.some((one) => one.metadata.uid === metadata.uid),
    )
    if (failed) throw new CodedError('StartFailed', await explain('Cannot set up the application:', [failed], []))
    const states = awaited.map((one, i) => whyUnready(one as KubeObject, current[i] as KubeObject, allEvents))
    const unready = states.filter((state) => state !== undefined)
    if (unready.length === 0) return
    const now = performance.now()
    if (unready.length < awaited.length) readyAt = now
    awaited = awaited.filter((_, i) => states[i])

    const isOwn = (pod: Pod): boolean => awaited.some((one) => belongsTo(pod, one))
    const open = allPods.filter((pod) => isNear(pod) && !hasCompleted(pod) && (!isUp(pod) || (isOwn(pod) && !isService(pod))))
    const blocked = open.filter(isOwn).filter(obstacleOf)
    const refusals = refusalsIn(allEvents).filter((event) => awaited.some((one) => isAbout(event, one)))
    const isRetrying = (pod: Pod): boolean =>
      reported.has(pod.metadata.uid) &&
      containersOf(pod).some(({ restartCount }) => restartCount > 0) &&
      upForMs(pod, Date.now()) < runningMsMin
    if (blocked.length + refusals.length === 0 || open.some((pod) => !obstacleOf(pod) && !isRetrying(pod))) movedAt = now

    const final = unready.find(({ isFinal }) => isFinal)
    const names = unready.map(({ message }) => message).join('; ')
    if (final) throw new CodedError('StartFailed', await explain(`Cannot set up the application: ${final.message}`, blocked, refusals))
    // A backoff doubles, so the next attempt can take as long as all the time so far. The limit therefore grows with the time spent.
    const isStuck = !isPatient && now - movedAt > Math.max(blockedMsMin, 2 * (movedAt - began))
    if (isStuck || now - readyAt > timeoutMs) {
      const title = `Cannot set up the application after ${formatDuration(Math.round(now - began))} (--start-timeout sets the limit): ${names}`
      // The pods' own states are shown even if `why` fails.
      const asked = await Promise.allSettled(
        awaited.slice(0, answersMax).map((one) => cluster.why(one, { signal, timeoutMs: answerMsMax })),
      )
      const answers = asked.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []))
      throw new CodedError('WaitTimeout', await explain(title, [...new Set([...blocked, ...open])], refusals, answers))
    }
    // An unscheduled pod is reported only after a delay, because a pod often waits briefly for its PersistentVolumeClaim.
    const news = blocked.filter((pod) => (pod.spec?.nodeName || now - movedAt > runningMsMin) && isNews(pod.metadata))
    const refused = refusals.filter(({ involvedObject }) => isNews(involvedObject))
    if (news.length + refused.length > 0) onNotice?.(await explain('Still waiting, but:', news, refused))
  }
}

/** Whether the Event is about the applied object. For a Deployment, new Events of its ReplicaSets count too, and are matched by name. */
function isAbout({ metadata, involvedObject: { uid, kind, name = '' } }: Event, { metadata: applied }: Unstructured): boolean {
  const isOfReplicaSet = kind === 'ReplicaSet' && metadata.namespace === applied.namespace && name.replace(/-\w+$/, '') === applied.name
  return uid === applied.uid || (isOfReplicaSet && Number(metadata.resourceVersion) > Number(applied.resourceVersion))
}

function belongsTo({ metadata: { uid, namespace, ownerReferences: [owner] = [] } }: Pod, { metadata }: Unstructured): boolean {
  const isOfReplicaSet =
    owner?.kind === 'ReplicaSet' && namespace === metadata.namespace && owner.name.replace(/-\w+$/, '') === metadata.name
  return isOfReplicaSet || [uid, owner?.uid].includes(metadata.uid)
}

/**
 * Returns a function that builds a message from a title, the explanations of `why`, the Events of refused requests, and the problems and
 * last log lines of pods. The values of Secrets are masked in the message.
 */
function explainer(cluster: Cluster, recorder: DiagnosticsRecorder, signal: AbortSignal) {
  async function linesOf(pod: Pod): Promise<string[]> {
    const all = containersOf(pod).filter(({ state }) => state?.terminated?.exitCode !== 0)
    const { name: container = '' } = all.find(({ ready }) => !ready) ?? all[0] ?? {}
    const read = (previous: boolean): Promise<string> =>
      cluster.client.logs(pod, { container, previous, tailLines: linesShown, signal }).catch(() => '')
    const log = (await read(false)) || (await read(true))
    return [obstacleOf(pod) ?? `pod ${pod.metadata.name} is ${pod.status?.phase}`, ...(log.match(/.+/g) ?? []).map((line) => `  ${line}`)]
  }
  return async (
    title: string,
    troubled: readonly Pod[],
    refusals: readonly Event[],
    answers: readonly Explanation[] = [],
  ): Promise<string> => {
    const replicas = grouped(
      troubled,
      (pod) => `${pod.metadata.ownerReferences?.[0]?.uid ?? pod.metadata.uid} ${gistOf(obstacleOf(pod) ?? '', pod.metadata.name)}`,
    )
    const shown = [...replicas.values()].slice(0, podsShown).map(([first]) => first as Pod)
    const ofPods = await Promise.all(shown.map(async (pod) => ({ pod, lines: await linesOf(pod) })))
    await recorder.list(secrets, signal)
    const once = statedOnce(answers)
    const ofRefusals = refusals.map(
      ({ involvedObject: { kind, name }, message = '' }) => `${kind} ${name}: ${once(recorder.secrets.mask(message), name)}`,
    )
    const explained = new Set(
      answers.flatMap(({ blockers = [] }) => flatten(blockers)).map(({ object }) => `${object.kind} ${object.namespace}/${object.name}`),
    )
    // If an answer of `why` already describes the pod, only its log is added.
    const news = ofPods.flatMap(({ pod: { metadata }, lines: [problem = '', ...log] }) =>
      explained.has(`Pod ${metadata.namespace}/${metadata.name}`)
        ? log.length > 0
          ? [`Log of pod ${metadata.name}:`, ...log]
          : []
        : [problem, ...log],
    )
    return [title, ...answerLines(answers), ...ofRefusals, ...news].map((line) => shortLine(recorder.secrets.mask(line))).join('\n  ')
  }
}
