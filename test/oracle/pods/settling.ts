/** Waits until two runs of a pod have both come to rest, and compares them. A kubelet cannot report that it has finished. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { ContainerStatus } from '../../../src/kubernetes/api/types/core-v1.js'
import { type Name, roles } from './draft.js'
import type { Observer } from './observer.js'
import type { PodRun } from './pod-run.js'
import { differencesOf, racingCache, snapshotOf, statusesOf } from './snapshot.js'

/** Longer than a probe's initial delay and period. */
const quietMs = 5_000
/** How long a difference must last. Upstream retries a failed sync after 10 to 15 seconds, and a mount after up to 16. */
const differenceMs = 30_000
const timeoutMs = 150_000

/** Returns no lines if the runs agree. */
export async function settle(runs: readonly PodRun[], observer: Observer, isSimulated: boolean): Promise<string[]> {
  const began = performance.now()
  let seen = { versions: '', text: '', lines: ['the pods were not created'], at: began }
  let smallest: { lines: string[]; since: number } | undefined
  for (; performance.now() - began < timeoutMs; await sleep(250)) {
    if (runs.some(({ observed }) => !observed.pod)) continue
    const now = performance.now()
    const versions = runs.map(({ observed }) => observed.version).join()
    if (versions !== seen.versions) {
      const [upstream, troupe] = runs.map((run) => snapshotOf(run, isSimulated))
      const text = JSON.stringify([upstream, troupe])
      seen = { versions, text, lines: differencesOf(upstream, troupe), at: text === seen.text ? seen.at : now }
    }
    if (now - seen.at < quietMs || observer.isBehind || runs.some(pendingChange)) continue
    const { lines } = seen
    if (lines.length === 0) return []
    // Two crash loops are seldom in the same phase, so the moment with the fewest differences is the one to report.
    if (!smallest || (lines.length <= smallest.lines.length && String(lines) !== String(smallest.lines))) smallest = { lines, since: now }
    if (now - smallest.since > differenceMs && !String(smallest.lines).includes('restartCount')) break
  }
  return (
    smallest?.lines ?? [
      `did not settle: ${runs.map((run) => (run.observed.pod && pendingChange(run)) || 'at rest').join(' → ')}`,
      ...seen.lines,
    ]
  )
}

/** Names a change that is certain to come, however long the pod has been quiet. */
function pendingChange(run: PodRun): string | undefined {
  const { pod, events } = run.observed
  const hasEnded = pod.status.phase === 'Succeeded' || pod.status.phase === 'Failed'
  if (pod.metadata.deletionTimestamp && !(hasEnded && pod.metadata.deletionGracePeriodSeconds === 0)) return 'deletion'
  if (hasEnded) return undefined
  if (pod.spec.activeDeadlineSeconds) return 'deadline'
  if (!pod.status.startTime) return 'admission'
  const isResolved = (message = '') => run.created.some((name) => message.includes(`"${name}" not found`))
  if (statusesOf(pod).some(({ state }) => isResolved(state.waiting?.message))) return 'retry'
  const hasWarning = [...events.values()].some(
    ({ type, message }) => type === 'Warning' && !isResolved(message) && !racingCache.test(message),
  )
  if (!hasWarning && statusesOf(pod).every(({ state }) => state.waiting)) return 'start'
  return statusesOf(pod).find((status) => isAboutToChange(run, status))?.name
}

function isAboutToChange({ draft }: PodRun, { name, state, lastState, restartCount, started }: ContainerStatus): boolean {
  if (state.running) {
    const kind = started ? 'liveness' : 'startup'
    return draft.failing.has(`${name}/${kind}`) && draft.container(name as Name)[`${kind}Probe`].failureThreshold < 10
  }
  const policy =
    draft.has(name as Name) && (draft.container(name as Name).restartPolicy ?? (roles[name] === 'main' && draft.spec.restartPolicy))
  if (state.terminated && restartCount === 0 && policy === 'Always') return Date.now() - Date.parse(state.terminated.finishedAt) < 12_000
  const finishedAt = (state.terminated ?? lastState.terminated)?.finishedAt
  if (!finishedAt || restartCount === 0) return false
  // The next step must not race with the end of a back-off.
  const untilRestartMs = Date.parse(finishedAt) + 10_000 * 2 ** (restartCount - 1) - Date.now()
  return Math.abs(untilRestartMs) < 4_000
}
