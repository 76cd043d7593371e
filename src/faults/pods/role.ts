/** Finds the pods that have a role now, by running a selector's role command in each. */

import { CodedError, messageOf } from '../../base/errors.js'
import type { Pod } from '../../kubernetes/api/types/core-v1.js'
import { keyOf } from '../../kubernetes/client/resources.js'
import type { FaultTarget, ProgramOptions } from '../fault-target.js'
import { accessOf, containerOf, runsContainer } from '../in-cluster.js'
import { formatDuration } from '../verdicts/duration.js'
import { type PodRole, whyNoContainer } from './selector.js'

interface Context {
  readonly cluster: FaultTarget
  readonly signal?: AbortSignal
  /** Receives a line for each pod whose role is unknown. */
  readonly details: string[]
}

/** 'down' is what other faults do to a pod. 'failed' means that the command could not run. */
type Outcome = { readonly type: 'match' | 'mismatch' } | { readonly type: 'down' | 'failed'; readonly cause: string }

const timeoutMsDefault = 5_000
const stderrLengthMax = 200
/** A shell's exit codes for a program that is not executable or not found. */
const cannotRunCodes: readonly number[] = [126, 127]

/** Keeps the order of `pods`. Rejects with code 'InjectionFailed' if none matches, and the command could not run in one of them. */
export async function podsInRole(context: Context, pods: readonly Pod[], role: PodRole | undefined): Promise<Pod[]> {
  if (!role) return [...pods]
  const outcomes = await Promise.all(pods.map(async (pod) => ({ pod, ...(await checkRole(context, pod, role)) })))
  // The plan has ended meanwhile, and must not inject any more.
  if (context.signal?.aborted) return []
  const matching = outcomes.filter(({ type }) => type === 'match').map(({ pod }) => pod)
  for (const outcome of outcomes) {
    if (outcome.type === 'failed' && matching.length === 0)
      throw new CodedError('InjectionFailed', `Cannot find the role of ${keyOf(outcome.pod)}: ${outcome.cause}`)
    if ('cause' in outcome) context.details.push(`the role of ${keyOf(outcome.pod)} is unknown: ${outcome.cause}`)
  }
  if (matching.length === 0) context.details.push('no pod has the role')
  return matching
}

async function checkRole({ cluster, signal }: Context, pod: Pod, role: PodRole): Promise<Outcome> {
  const container = containerOf(pod, role)
  const missing = whyNoContainer(pod, [container])
  if (missing) return { type: 'failed', cause: missing }
  if (!runsContainer(pod, container)) return { type: 'down', cause: `container "${container}" is not running` }
  if (!cluster.actors().some(({ name, running }) => running && name === `kubelet-${pod.spec?.nodeName}`))
    return { type: 'down', cause: 'its kubelet is not running' }
  const { timeout = timeoutMsDefault } = role
  const expired = new AbortController()
  const timer = cluster.clock.after(timeout, () => expired.abort())
  try {
    return await runCommand(cluster, pod, role, AbortSignal.any([expired.signal, ...(signal ? [signal] : [])]))
  } catch (error) {
    if (expired.signal.aborted) return { type: 'down', cause: `the command timed out after ${formatDuration(timeout)}` }
    return { type: 'failed', cause: messageOf(error) }
  } finally {
    timer.cancel()
  }
}

/** Keeps only as much stdout as a match across two chunks needs. */
async function runCommand(cluster: FaultTarget, pod: Pod, role: PodRole, signal: AbortSignal): Promise<Outcome> {
  const { command, output = '' } = role
  let stdout = ''
  let stderr = ''
  const onOutput: ProgramOptions['onOutput'] = (text, stream) => {
    if (stream === 'stderr') stderr = (stderr + text).slice(-stderrLengthMax)
    else if (!stdout.includes(output)) stdout = stdout.slice(-output.length) + text
  }
  const code = await accessOf(cluster).exec(pod, containerOf(pod, role), command, { signal, onOutput })
  if (cannotRunCodes.includes(code))
    return { type: 'failed', cause: `the command exited with code ${code}${stderr && `: ${stderr.trim()}`}` }
  return { type: code === 0 && stdout.includes(output) ? 'match' : 'mismatch' }
}
