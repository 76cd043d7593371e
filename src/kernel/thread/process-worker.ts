/**
 * Runs an actor in its own child process, which allows a real kill -9 and leaves nothing behind when the actor exits. Its ports are bridged
 * (port-bridge.ts), so the host and peers see no difference except one more hop per message. Heartbeats arrive as messages: a hang is
 * detected only by their absence, and the message being handled at that time is unknown.
 */

import { fork } from 'node:child_process'
import { pnpFlags } from '../../base/node-flags.js'
import type { ThreadStart } from './messages.js'
import { type Bridged, createPortBridge } from './port-bridge.js'
import type { WorkerEvents, WorkerHandle } from './worker-handle.js'

/** The first message to the process. Its control and host ports have the bridge numbers 0 and 1. */
export interface ProcessStart {
  readonly type: 'start'
  readonly entry: string
  readonly start: Omit<ThreadStart, 'control' | 'host' | 'heartbeat'>
}

export type FromProcess = Bridged | { readonly type: 'signs'; readonly signs: Uint8Array }

/** The signals with which the operating system ends a faulty program. */
const crashSignals = ['SIGSEGV', 'SIGBUS', 'SIGILL', 'SIGFPE', 'SIGTRAP']
const stderrCharsMax = 16_384
const processEntry = new URL('./process-entry.js', import.meta.url)

export function openProcess(entry: URL, start: ThreadStart, heapMiB: number, events: WorkerEvents): WorkerHandle {
  const child = fork(processEntry, [], {
    serialization: 'advanced',
    execArgv: [...pnpFlags(process), `--max-old-space-size=${heapMiB}`],
    env: { ...process.env, NODE_OPTIONS: '' },
    stdio: ['ignore', 'inherit', 'pipe', 'ipc'],
  })
  // V8 prints pages of output before it aborts. Only the "FATAL ERROR" line is reported.
  let stderr = ''
  child.stderr?.on('data', (text: Buffer) => {
    stderr = (stderr + text).slice(-stderrCharsMax)
  })
  const bridge = createPortBridge((message) => {
    if (child.connected) child.send(message, () => {})
  }, 2)
  const { control, host, heartbeat, ...plain } = start
  child.on('message', (message: FromProcess) => {
    if (message.type === 'signs') new Uint8Array(heartbeat).set(message.signs)
    else bridge.receive(message)
  })
  let hasExited = false
  const end = (code: number | null, signal: NodeJS.Signals | null) => {
    if (hasExited) return
    hasExited = true
    bridge.close()
    if (signal === 'SIGABRT' || code === 134)
      events.exit(1, {
        type: /heap/i.test(stderr) ? 'out-of-memory' : 'crashed',
        message: /FATAL ERROR: (.*)/.exec(stderr)?.[1] ?? 'it aborted',
      })
    else if (signal)
      events.exit(1, { type: crashSignals.includes(signal) ? 'crashed' : 'killed', message: `the process was ended by ${signal}` })
    else events.exit(code ?? 1)
  }
  child.on('exit', end)
  child.on('error', (error) => {
    events.error(error)
    if (child.exitCode === null && child.pid === undefined) end(1, null)
  })
  child.send({ type: 'start', entry: entry.href, start: plain } satisfies ProcessStart, () => {})
  bridge.adopt(control, 0)
  bridge.adopt(host, 1)
  return { end: () => void child.kill('SIGKILL') }
}
