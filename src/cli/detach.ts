/** `troupe up --detach`: the command that waits, and the background process that runs the cluster. */
import { spawn } from 'node:child_process'
import { closeSync, existsSync, openSync, readFileSync, renameSync } from 'node:fs'
import { dirname } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { CodedError, messageOf } from '../base/errors.js'
import { makeDirectory } from '../base/machine/make-directory.js'
import { exitCodes } from './exit-codes.js'
import { onInterrupt } from './interrupt.js'
import { find, type Registration } from './local-clusters/registry.js'

/** Marks the background process. */
const detachedVariable = 'TROUPE_DETACHED'

/**
 * Once glibc has freed a large buffer, it keeps all that are no larger, and each actor that dies leaves holes behind. A fixed threshold
 * prevents that. glibc reads it when a process begins.
 */
const allocation = { MALLOC_MMAP_THRESHOLD_: '131072' }

/** The reader stays valid if another command deletes or replaces the log. */
async function openLog(path: string): Promise<{ writer: number; reader: number }> {
  try {
    makeDirectory(dirname(path), 0o700)
    // A cluster that runs under another name may still be writing to it.
    if (existsSync(path)) renameSync(path, `${path}.1`)
    return { writer: openSync(path, 'w', 0o600), reader: openSync(path, 'r') }
  } catch (error) {
    throw new CodedError('DataDirUnusable', `Cannot write the log "${path}": ${messageOf(error)}`, { cause: error })
  }
}

/**
 * Runs this command again in its own session, with `input` on its standard input. Resolves when its cluster is up, or with an exit code
 * after printing why it is not.
 */
export async function startDetached(name: string, logPath: string, input?: string): Promise<Registration | number> {
  const outcome = await launchDetached(name, logPath, { args: process.argv.slice(1), input })
  if ('registration' in outcome) {
    process.stderr.write(outcome.warnings)
    return outcome.registration
  }
  const { log, cause, exitCode } = outcome
  // On a full disk, the log lacks the cause.
  process.stderr.write(cause === undefined || log.includes(cause) ? log : `${log}troupe: ${cause}\n`)
  return exitCode
}

interface Launch {
  /** Node's arguments for `troupe up --detach` or `troupe start`. */
  readonly args: readonly string[]
  readonly input: string | undefined
}

type Outcome = { readonly warnings: string } & (
  | { readonly registration: Registration }
  | { readonly exitCode: number; readonly log: string; readonly cause: string | undefined }
)

/** Resolves when the cluster is up, or its process has ended. It prints nothing. */
export async function launchDetached(name: string, logPath: string, { args, input }: Launch): Promise<Outcome> {
  const { writer, reader } = await openLog(logPath)
  const takeLog = (): string => {
    const text = readFileSync(reader, 'utf8')
    closeSync(reader)
    return text
  }
  const { signal } = onInterrupt()
  const env = { ...allocation, ...process.env, [detachedVariable]: '1' }
  const stdin = input === undefined ? 'ignore' : 'pipe'
  const child = spawn(process.execPath, args, { detached: true, stdio: [stdin, writer, writer, 'ipc'], env })
  closeSync(writer)
  // If the process ends before it has read this, its exit is reported below.
  child.stdin?.on('error', () => {}).end(input)
  signal.addEventListener('abort', () => child.kill('SIGTERM'))
  let exitCode: number | undefined
  let cause: string | undefined
  child.on('message', (message) => (cause = String(message)))
  child.once('close', (code, killedBy) => {
    exitCode = code || exitCodes.failed
    if (killedBy) cause ??= `Cannot start the cluster: its process was ended by ${killedBy}`
    else if (code === 0 || signal.aborted) cause ??= 'Cannot start the cluster: aborted'
  })
  while (exitCode === undefined) {
    const registration = await find(name)
    if (registration && registration.pid === child.pid && !signal.aborted) return { registration, warnings: warningsIn(takeLog()) }
    await sleep(25)
  }
  const log = takeLog()
  return { exitCode, log, cause, warnings: warningsIn(log) }
}

const warningsIn = (log: string): string => log.match(/^Warning: .*\n/gm)?.join('') ?? ''

/** The command that waits for this background process. */
export interface Launcher {
  /** From now on, this process outlives it. */
  started(): void
  failed(cause: string): Promise<void>
}

/** True only until launcherOfThisProcess() is called. */
export const isBackgroundProcess = (): boolean => process.env[detachedVariable] !== undefined

/** Undefined unless this is the background process. A launcher that dies during the start takes this process with it. */
export function launcherOfThisProcess(): Launcher | undefined {
  if (!isBackgroundProcess()) return undefined
  delete process.env[detachedVariable]
  // A log that cannot be written must not end the cluster.
  for (const stream of [process.stdout, process.stderr]) stream.removeAllListeners('error').on('error', () => {})
  const interrupt = (): void => void process.kill(process.pid, 'SIGTERM')
  if (process.connected === false) interrupt()
  process.once('disconnect', interrupt)
  return {
    started: () => void process.off('disconnect', interrupt),
    failed: (cause) => new Promise((resolve) => (process.connected ? process.send?.(cause, () => resolve()) : resolve())),
  }
}
