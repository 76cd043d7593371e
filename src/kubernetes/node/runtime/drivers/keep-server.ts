/**
 * Keeps a runtime server running for the cluster's main process: restarts it with a growing delay when it dies, and stops it. The server
 * exits when the pipe to its standard input closes, so it cannot outlive the cluster.
 */
import type { ChildProcess } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { constants } from 'node:os'
import type { MachineWarning } from '../../../../base/machine-warning.js'
import { removeDeadGroups } from './stragglers.js'

export interface ServerProcess {
  readonly socket: string
  readonly directory: string
  /** Spawns the server with piped standard streams. */
  spawn(): ChildProcess
  /** Kills what a dead server left running. */
  cleanUp?(): void
  /** Called on every start and death. */
  readonly onEvent?: (event: {
    readonly type: 'started' | 'died'
    readonly pid: number | undefined
    readonly detail: string
    readonly exitCode?: number | null
  }) => void
  /** Called when the server fails by itself: it was neither stopped nor sent a signal to end. */
  readonly onCrash?: (crash: { readonly actor: string; readonly at: number; readonly type: 'crashed'; readonly message: string }) => void
}

export interface RuntimeServer {
  readonly socket: string
  /** What the server reported as unavailable on this machine. */
  readonly warnings: readonly MachineWarning[]
  /** The running server's process id; undefined between a death and the next start. */
  pid(): number | undefined
  /** Kills the server and every container; resolves when nothing is left. Idempotent. */
  stop(): Promise<void>
}

const restartDelayMsMax = 5_000
/** A shell that wraps the server reports these as 128 plus the signal's number. */
const endSignals = ['SIGKILL', 'SIGTERM', 'SIGINT', 'SIGHUP'] as const

/** Resolves when the server listens; rejects when its first start fails. */
export async function keepServer({ onEvent, onCrash, ...options }: ServerProcess): Promise<RuntimeServer> {
  if (Buffer.byteLength(options.socket) > 107)
    throw new Error(`Cannot listen on "${options.socket}": a unix socket's path is at most 107 bytes`)
  mkdirSync(options.directory, { recursive: true })
  let child: ChildProcess | undefined
  let warnings: readonly MachineWarning[] = []
  let starting: Promise<void> | undefined
  let stopping = false
  let delayMs = 50
  let timer: NodeJS.Timeout | undefined

  const start = async (): Promise<void> => {
    const startedAt = performance.now()
    const started = await untilListening(options.spawn())
    child = started.child
    warnings = started.warnings
    onEvent?.({ type: 'started', pid: child.pid, detail: started.level })
    let errors = ''
    child.stderr?.on('data', (chunk: Buffer) => (errors = (errors + String(chunk)).slice(-4096)))
    child.once('exit', (code, signal) => {
      const detail = `${signal ?? `exit code ${code}`}\n${errors}`.trim()
      onEvent?.({ type: 'died', pid: child?.pid, detail, exitCode: code })
      const wasEnded = endSignals.some((one) => signal === one || code === 128 + constants.signals[one])
      if (code !== 0 && !wasEnded) onCrash?.({ actor: 'runtime-server', at: Date.now(), type: 'crashed', message: detail })
      child = undefined
      options.cleanUp?.()
      if (stopping) return
      delayMs = performance.now() - startedAt > 10_000 ? 50 : Math.min(delayMs * 2, restartDelayMsMax)
      again()
    })
  }
  const again = () => {
    timer = setTimeout(() => {
      starting = start().catch(() => {
        delayMs = Math.min(delayMs * 2, restartDelayMsMax)
        if (!stopping) again()
      })
    }, delayMs)
  }
  await start()
  return {
    socket: options.socket,
    warnings,
    pid: () => child?.pid,
    async stop() {
      stopping = true
      clearTimeout(timer)
      await starting
      const running = child
      if (running) {
        const gone = new Promise((resolve) => running.once('exit', resolve))
        running.stdin?.end()
        const kill = setTimeout(() => running.kill('SIGKILL'), 2000)
        await gone
        clearTimeout(kill)
      }
      options.cleanUp?.()
      for (let tried = 0; tried < 40 && !removeDeadGroups(); tried++) await new Promise((resolve) => setTimeout(resolve, 25))
    },
  }
}

function untilListening(child: ChildProcess): Promise<{ child: ChildProcess; level: string; warnings: MachineWarning[] }> {
  child.stdin?.on('error', () => {})
  return new Promise((resolve, reject) => {
    let errors = ''
    let text = ''
    child.stderr?.on('data', (chunk: Buffer) => (errors = (errors + String(chunk)).slice(-4096)))
    child.stdout?.on('data', (chunk: Buffer) => {
      text += String(chunk)
      const end = text.indexOf('\n')
      if (end < 0) return
      const ready = JSON.parse(text.slice(0, end)) as { level: string; reason: string; warnings?: MachineWarning[] }
      resolve({ child, warnings: ready.warnings ?? [], level: `${ready.level}: ${ready.reason}` })
    })
    child.once('error', reject)
    child.once('exit', (code, signal) => reject(new Error(`Cannot start the runtime server: it ended with ${signal ?? code}\n${errors}`)))
  })
}
