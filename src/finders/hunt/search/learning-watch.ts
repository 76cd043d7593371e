/** Follows the first job's runs without faults. It reports their steps and what holds them up, while the user can still act on it. */

import { sleep } from '../../../base/clock.js'
import { codeOf, messageOf } from '../../../base/errors.js'
import type { Unstructured } from '../../../cluster/threads/handle/kinds.js'
import { blockerLines, formatExplanation } from '../../../kubernetes/why/format.js'
import { applicationAdvice, connectionAdvice, inClusterAdvice } from '../connection-errors.js'
import { checkNodes } from '../node-count.js'
import { hasPorts } from '../operator/network.js'
import { refusedPods, refusedRequests } from '../refused-pods.js'
import type { Testbed } from '../testbed.js'
import type { HuntProgress } from '../types.js'
import type { Step } from '../workload.js'
import type { HuntJobs } from './jobs.js'
import type { Runner } from './runner.js'

const pollMs = 250
const explainAfterMs = 5_000
const linesMax = 8
/** A pod is often refused for a moment, as when its service account is created just after its workload. */
const refusedForMs = 1_000

/** Never resolves. Rejects when `signal` aborts, or with TooFewNodes if `mayAddNodes`. */
export async function watchLearning(
  jobs: HuntJobs,
  { mayAddNodes, report }: { readonly mayAddNodes: boolean; report(news: Pick<HuntProgress, 'step' | 'notice'>): void },
  signal: AbortSignal,
): Promise<never> {
  const firstRunner = (): Runner => jobs.first.runner
  const { testbed } = firstRunner()
  const { clock, notes } = testbed
  const explained = new Set<Step>()
  const ungiven = new Set(applicationAdvice)
  const newObstacles = followObstacles(testbed)
  let shown: Step | undefined
  let shownAt: number = 0
  for (; ; await sleep(clock, pollMs, signal)) {
    if (mayAddNodes) checkNodes(testbed.observer.objects())
    const step = firstRunner().reference?.workload.step
    const place = step && { step: step.description }
    if (step !== shown) {
      shown = step
      shownAt = clock.monotonic()
      if (place) report(place)
    }
    for (const adviceFor of ungiven) {
      // A stand-in answers only once its pod runs, so a failure counts only if it has lasted until the cluster was at rest.
      const mayBeEarly = hasPorts(testbed.system.standIns) && !firstRunner().reference?.states.slice(1).at(-1)?.unanswered
      if (adviceFor === connectionAdvice && mayBeEarly) continue
      const notice = jobs.all.map(({ runner }) => adviceFor(runner.testbed)).find(Boolean)
      if (!notice) continue
      ungiven.delete(adviceFor)
      notes.add(notice)
      report({ ...place, notice })
    }
    for (const notice of await newObstacles()) {
      notes.add(notice)
      report({ ...place, notice })
    }
    if (!step || explained.has(step) || clock.monotonic() - shownAt < explainAfterMs) continue
    const why = await explain(testbed, step, firstRunner().reference?.workload.isInStep === true, signal)
    explained.add(step)
    if (why && !signal.aborted) report({ ...place, notice: testbed.observer.secrets.mask(why) })
  }
}

/** The function returns advice that has applied for some time without a break. It returns each kind of advice only once. */
function followObstacles(testbed: Testbed): () => Promise<string[]> {
  const absentAt = testbed.clock.monotonic()
  const ungiven = new Set([
    { linesNow: () => refusedPods(testbed), afterMs: refusedForMs, absentAt },
    { linesNow: () => refusedRequests(testbed), afterMs: refusedForMs, absentAt },
    { linesNow: () => [inClusterAdvice(testbed) ?? []].flat(), afterMs: explainAfterMs, absentAt },
  ])
  return async () => {
    const due: string[] = []
    for (const one of ungiven) {
      const lines = await one.linesNow()
      if (lines.length === 0) one.absentAt = testbed.clock.monotonic()
      else if (testbed.clock.monotonic() - one.absentAt > one.afterMs && ungiven.delete(one)) due.push(...lines)
    }
    return due
  }
}

/** `troupe why` for the object of a step that is still running, and for a pod that is not ready. */
async function explain(
  { cluster, observer }: Testbed,
  { ref, options, description }: Step,
  isInStep: boolean,
  signal: AbortSignal,
): Promise<string | undefined> {
  const isUnready = ({ kind, status }: Unstructured): boolean =>
    kind === 'Pod' &&
    status?.phase !== 'Succeeded' &&
    !status?.conditions?.some((one: Record<string, string>) => one['type'] === 'Ready' && one['status'] === 'True')
  const pod = (observer.objects() as Unstructured[]).find(isUnready)?.metadata
  const subjects = new Map<string, string | undefined>()
  if (ref && isInStep) subjects.set(ref, options?.namespace)
  if (pod) subjects.set(`pod/${pod.name}`, pod.namespace)
  const lines: string[] = []
  for (const [subject, namespace] of subjects) {
    const answer = await cluster.why(subject, { ...(namespace && { namespace }), signal }).then(
      // A chain is cut at hunt's reset, which is of no interest here.
      ({ cut: _, checked: _checked, ...why }) =>
        why.blockers?.length
          ? blockerLines(why).map(({ depth, text }) => '  '.repeat(depth) + text)
          : formatExplanation(why).split('\n').slice(-2),
      (error) => [codeOf(error) === 'NotFound' ? 'Nothing has created it yet.' : messageOf(error)],
    )
    lines.push(
      `  troupe why ${subject}${namespace && namespace !== 'default' ? ` -n ${namespace}` : ''}`,
      ...answer.slice(0, linesMax).map((line) => `    ${line}`),
    )
  }
  return lines.length > 0 ? [`Step "${description}" is waiting.`, ...lines].join('\n') : undefined
}
