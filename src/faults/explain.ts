/**
 * Completes an API server's explanation for `troupe why`. Where a blocker awaits work from a component that is impaired, this adds that
 * component and the fault behind it.
 */

import { CodedError, codeOf } from '../base/errors.js'
import { ApiError } from '../kubernetes/api/meta/status.js'
import type { Blocker, Explanation } from '../kubernetes/why/explanation.js'
import { blockerTree } from '../kubernetes/why/format.js'
import type { AwaitingBlocker, AwaitingExplanation, Work } from '../kubernetes/why/work.js'
import type { ComponentStates, Components } from './components.js'
import { asNote, impairment, impairmentsOf, outageOf } from './impairments.js'

/** The default time limit while the API server or the store is down. It is short because a response is then unlikely. */
const outageTimeoutMs = 3000
const shownMax = 5
/** The reasons of a pod's blockers that a fault injected into the pod can cause. */
const podSymptoms = ['NotReady', 'Initializing', 'CrashLoopBackOff', 'CreateContainerError', 'Restarted']

/**
 * Requests an explanation with `ask`, which receives the time limit, and completes it. If the request fails while the API server or the
 * store is impaired, the error describes that outage.
 */
export async function explainWithComponents(
  components: Components,
  timeoutMs: number | undefined,
  ask: (limit: { readonly timeoutMs?: number }) => Promise<AwaitingExplanation>,
): Promise<Explanation> {
  const outage = (): Blocker[] => outageOf(components.states())
  const limit = timeoutMs ?? (outage().some(({ stuck }) => stuck) ? outageTimeoutMs : undefined)
  const answer = await ask(limit === undefined ? {} : { timeoutMs: limit }).catch((error: unknown) => {
    const lines = blockerTree(outage(), '').map(({ depth, text }) => `${'  '.repeat(depth)}${text}`)
    if (lines.length > 0 && error instanceof Error && mayBeOutage(error))
      throw new CodedError(codeOf(error) ?? 'RequestFailed', [error.message, ...lines].join('\n'), { cause: error })
    throw error
  })
  return withComponents(answer, components.states())
}

function mayBeOutage(error: Error): boolean {
  if (error instanceof ApiError) return (error.status.code ?? 0) >= 500
  return !['NotRunning', 'Aborted', 'NotFound', 'UnknownResource', 'BadRequest', 'InvalidOption'].includes(codeOf(error) ?? '')
}

export function withComponents(answer: AwaitingExplanation, states: ComponentStates): Explanation {
  const { blockers: given = [], stuck: _, notChecked = [], ...chain } = answer
  const skipped = new Set(notChecked)
  const blockers = given.flatMap((one) => resolve(one, states, skipped))
  return {
    ...chain,
    ...(blockers.length > 0 && { blockers }),
    ...(blockers.some(({ stuck }) => stuck) && { stuck: true as const }),
    ...(skipped.size > 0 && { notChecked: [...skipped] }),
  }
}

function resolve({ awaits = [], isRoutine, ...blocker }: AwaitingBlocker, states: ComponentStates, skipped: Set<string>): Blocker[] {
  const impaired = awaits.flatMap((work) => {
    const actors = states.components.filter(({ name, role }) => name === work.component || role === work.component)
    return actors.length === 0 && !isRoutine ? absence(work, skipped) : actors.flatMap((one) => impairmentsOf(states, one, work))
  })
  const causes = isRoutine
    ? impaired.filter(({ stuck }) => stuck)
    : [...impaired, ...(awaits.length > 0 ? outageOf(states) : []), ...podFaults(blocker, states)]
  if (isRoutine && causes.length === 0) return []
  // A routine blocker awaits recurring work, such as a heartbeat. Unless the blocker itself is stuck, its causes are only notes.
  const shown = causes.slice(0, shownMax).map((one) => (isRoutine && !blocker.stuck ? asNote(one) : one))
  const blockers = [...shown, ...blocker.blockers.flatMap((one) => resolve(one, states, skipped))]
  const more = (blocker.more ?? 0) + causes.length - shown.length
  return [{ ...blocker, stuck: blocker.stuck || blockers.some(({ stuck }) => stuck), blockers, ...(more > 0 && { more }) }]
}

function absence({ component }: Work, skipped: Set<string>): Blocker[] {
  if (component.startsWith('kubelet-')) {
    skipped.add(`${component} does not run in this process`)
    return []
  }
  const remedy = component.endsWith('-addon') ? `. In a Troupe cluster, it is the add-on "${component.replace('-addon', '')}"` : ''
  return [impairment(component, 'ComponentAbsent', `is not enabled, so only another program can do this work${remedy}`)]
}

function podFaults({ object, reason }: Blocker, { faults }: ComponentStates): Blocker[] {
  if (object.kind !== 'Pod' || !podSymptoms.includes(reason)) return []
  return faults
    .filter(({ targets }) => targets.includes(`${object.namespace}/${object.name}`))
    .map((fault) => ({ ...impairment(object.name, 'FaultInjected', 'is affected', fault), object, stuck: false }))
}
