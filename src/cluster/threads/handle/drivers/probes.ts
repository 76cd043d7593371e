/** The HTTP requests and commands that a chaos plan's probes and clients run on the host. */

import type { Socket } from 'node:net'
import { CodedError, messageOf } from '../../../../base/errors.js'
import { CommandGuard, withoutOtherClusters } from '../../../../base/machine/command-guard.js'
import { spawnProblem } from '../../../../base/machine/host-tools.js'
import { sendRequest } from '../../../../base/machine/http-request.js'
import { spawnCommand } from '../../../../base/machine/spawn-command.js'
import { type FaultTarget, type ProgramOptions, userAgent } from '../../../../faults/fault-target.js'

export async function httpStatus(url: string, signal: AbortSignal): Promise<number> {
  try {
    const response = await sendRequest({ url: new URL(url), headers: { accept: '*/*', 'user-agent': userAgent }, signal })
    response.destroy()
    return response.statusCode ?? 0
  } catch (error) {
    throw new Error(`Cannot get ${url}: ${messageOf(signal.reason ?? error)}`)
  }
}

/** `prefix` has the words to put before each command. */
export function createHostCommands(
  kubeconfig: string,
  prefix: () => readonly string[],
): Required<Pick<FaultTarget, 'command' | 'checkCommands'>> {
  const env = withoutOtherClusters(process.env)
  const createGuard = (): CommandGuard => new CommandGuard({ env, code: 'InvalidPlan' })
  let guard = createGuard()
  return {
    async checkCommands(commands) {
      // A guard caches its checks. Use a new one for each plan, because a kubectl or helm wrapper may have been reconfigured since.
      const own = createGuard()
      for (const command of commands) await own.prepare(command)
      guard = own
    },
    async command(command, options) {
      const guarded = await guard.prepare(command)
      const { argv, variables } = guarded(kubeconfig)
      return options.signal.aborted ? killedCode : runCommand([...prefix(), ...argv], options, { ...env, ...variables })
    },
  }
}

const killedCode = 128
/** A process that the program left in the background can keep its output open. */
const drainMs = 200

/** The program gets its own process group, so that the signal also ends its children. */
async function runCommand(
  [program = '', ...args]: readonly string[],
  { signal, onOutput, closeStdin }: ProgramOptions,
  env: NodeJS.ProcessEnv,
): Promise<number> {
  const hasGroups = process.platform !== 'win32'
  const child = await spawnCommand(program, args, { stdio: [closeStdin ? 'pipe' : 'ignore', 'pipe', 'pipe'], env, detached: hasGroups })
  return new Promise((resolve, reject) => {
    const kill = (): void => {
      try {
        if (child.pid) process.kill(hasGroups ? -child.pid : child.pid, 'SIGKILL')
      } catch {
        // It has just exited.
      }
    }
    if (signal.aborted) kill()
    signal.addEventListener('abort', kill, { once: true })
    const streams = [child.stdout, child.stderr] as (Socket | undefined)[]
    for (const name of ['stdout', 'stderr'] as const) child[name]?.setEncoding('utf8').on('data', (text: string) => onOutput(text, name))
    child.stdin?.on('error', () => {})
    if (closeStdin?.aborted) child.stdin?.end()
    closeStdin?.addEventListener('abort', () => child.stdin?.end(), { once: true })
    child.once('error', (error) =>
      reject(new CodedError('InvalidPlan', `Cannot run "${program}" in ${process.cwd()}: ${spawnProblem(program, error)}`)),
    )
    child.once('exit', (code) => {
      signal.removeEventListener('abort', kill)
      // The workers of a client must not go on writing after it.
      if (closeStdin) kill()
      const finish = (): void => {
        clearTimeout(timer)
        for (const stream of streams) if (!stream?.destroyed) stream?.unref()
        resolve(code ?? killedCode)
      }
      // After the timer, the event loop reads what is already in the pipes.
      const timer = setTimeout(() => setImmediate(finish), drainMs)
      child.once('close', finish)
    })
  })
}
