/** State outside the API: the `reset` command clears it, and the result of the `check` command is compared like an object. */

import { CodedError } from '../../base/errors.js'
import { formatDuration } from '../../faults/verdicts/duration.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import { objectsOfCheck } from './check-output.js'
import type { ShortCommandOptions } from './ports.js'
import { serviceVariable, withAddress, withoutAddress } from './service/address.js'
import type { Testbed } from './testbed.js'

const outputLengthMax = 2 ** 20

interface Outcome {
  readonly ok: boolean
  /** Such as 'exited with code 1'. */
  readonly message: string
  /** Of both streams. */
  readonly lines: readonly string[]
  readonly stdout: readonly string[]
  /** Whether some of the output is missing, because there was too much. */
  readonly isCut: boolean
}

async function runCommand(
  { launcher, system, clock, service }: Testbed,
  command: readonly string[],
  limitMs: number,
  signal: AbortSignal,
): Promise<Outcome | undefined> {
  const lines: string[] = []
  const stdout: string[] = []
  let length = 0
  const onOutput: ShortCommandOptions['onOutput'] = (some, stream) => {
    for (const line of some) {
      length += line.length + 1
      if (length > outputLengthMax) return
      for (const list of stream === 'stdout' ? [lines, stdout] : [lines]) list.push(service ? withoutAddress(line, service) : line)
    }
  }
  // The cluster's kubeconfigPath can be the user's file, in which another context can be selected at any time.
  const { argv, variables } = await launcher.guard(command, system.dataDir.kubeconfigPath)
  const env = { ...variables, ...(service && { [serviceVariable]: service.directUrl }) }
  signal.throwIfAborted()
  const child = launcher.startShortCommand(withAddress(argv, service?.directUrl), {
    env,
    onOutput,
    lineLengthMax: outputLengthMax,
  })
  let isLate = false
  const timer = clock.after(limitMs, () => {
    isLate = true
    child.kill()
  })
  signal.addEventListener('abort', child.kill)
  const exit = await child.exit
  signal.removeEventListener('abort', child.kill)
  timer.cancel()
  signal.throwIfAborted()
  return isLate ? undefined : { ...exit, lines, stdout, isCut: length > outputLengthMax }
}

const withOutput = (message: string, lines: readonly string[]): string =>
  [message, ...lines.slice(-20).map((line) => line.slice(0, 2_000))].join('\n  ')

export async function resetOutsideState(testbed: Testbed, signal: AbortSignal): Promise<void> {
  const { reset, resetTimeoutMs } = testbed.settings
  if (!reset) return
  const outcome = await runCommand(testbed, reset, resetTimeoutMs, signal)
  if (!outcome) throw new Error(`The reset command did not finish within ${formatDuration(resetTimeoutMs)}`)
  if (!outcome.ok) throw new Error(withOutput(`The reset command ${outcome.message}`, outcome.lines))
}

export interface OutsideState {
  readonly objects: readonly KubeObject[]
  /** Set if the command did not exit with 0. */
  readonly problem: string | undefined
}

/** Throws 'CheckFailed' if the command gave no usable result. */
export async function readOutsideState(testbed: Testbed, command: readonly string[], signal: AbortSignal): Promise<OutsideState> {
  const { timeoutMs } = testbed.settings
  const outcome = await runCommand(testbed, command, timeoutMs, signal)
  if (!outcome) throw new CodedError('CheckFailed', `The check command did not finish within ${formatDuration(timeoutMs)} (--timeout)`)
  const { ok, message, lines, stdout, isCut } = outcome
  if (isCut) throw new CodedError('CheckFailed', 'The check command printed more than 1 MiB')
  // A warning on stderr must not turn JSON into plain text.
  const isJson = /^\s*[[{]/.test(stdout.join(''))
  return {
    objects: objectsOfCheck(message, isJson ? stdout : lines),
    problem: ok ? undefined : withOutput(`The check command ${message}`, lines),
  }
}
