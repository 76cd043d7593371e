/**
 * Runs short commands from a small helper process. Node blocks while it forks, for longer the more memory it has. With a dozen clusters
 * that is tens of milliseconds, and a hunt runs its check command thousands of times.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { PassThrough } from 'node:stream'
import { withoutOtherClusters } from '../../../base/machine/command-guard.js'
import type { ShortCommand, ShortCommandOptions } from '../ports.js'
import { drainMs, exitOf, notRun, readLines } from './process.js'

/**
 * The helper's source. Each command has its own process group. The helper kills all groups when its IPC channel closes, which happens
 * however this process dies.
 */
const script = `
const groups = new Map()
function kill(id) {
  try { process.kill(-groups.get(id), 'SIGKILL') } catch {}
  groups.delete(id)
}
process.on('disconnect', () => { for (const id of groups.keys()) kill(id); process.exit() })
process.on('message', ({ id, words, options }) => {
  if (!words) return kill(id)
  const send = (event) => process.send({ id, ...event }, () => {})
  const fail = ({ code, message }) => send({ error: { code, message } })
  try {
    const child = child_process.spawn(words[0], words.slice(1), { ...options, detached: true, stdio: ['ignore', 'pipe', 'pipe'] })
    child.on('error', fail).on('close', (code, signal) => send({ exit: { code, signal } }))
    if (child.pid) groups.set(id, child.pid)
    for (const stream of ['stdout', 'stderr']) {
      child[stream].setEncoding('utf8').on('data', (text) => send({ stream, text }))
      child.on('exit', () => { kill(id); setTimeout(() => child[stream].destroy(), ${drainMs}) })
    }
  } catch (error) { fail(error) }
})`

type Event = { readonly id: number } & (
  | { readonly stream: 'stdout' | 'stderr'; readonly text: string }
  | { readonly exit: { readonly code: number | null; readonly signal: string | null } }
  | { readonly error: { readonly code?: string; readonly message: string } }
)

let helper: ChildProcess | undefined
let lastId = 0
/** The listener of each running command, by the command's id. */
const listeners = new Map<number, (event: Event) => void>()

function startHelper(): ChildProcess {
  const child = spawn(process.execPath, ['-e', script], { detached: true, env: {}, stdio: ['ignore', 'ignore', 'ignore', 'ipc'] })
  function onEnd(): void {
    if (helper !== child) return
    helper = undefined
    for (const [id, listener] of listeners) listener({ id, error: { message: "hunt's helper process has ended" } })
  }
  child.on('message', (event: Event) => listeners.get(event.id)?.(event))
  child.on('error', onEnd).on('disconnect', onEnd).unref()
  return child
}

export function startShortCommand(words: readonly string[], { env, onOutput, lineLengthMax }: ShortCommandOptions): ShortCommand {
  helper ??= startHelper()
  const own = helper
  const id = ++lastId
  const streams = { stdout: new PassThrough(), stderr: new PassThrough() }
  const read = (['stdout', 'stderr'] as const).map((name) => readLines(streams[name], (lines) => onOutput(lines, name), lineLengthMax))
  const ended: ShortCommand['exit'] = new Promise((resolve) =>
    listeners.set(id, (event) => {
      if ('text' in event) {
        streams[event.stream].write(event.text)
        return
      }
      listeners.delete(id)
      // An idle helper must not keep this process alive.
      if (listeners.size === 0) own.channel?.unref()
      for (const stream of Object.values(streams)) stream.end()
      resolve(
        'exit' in event ? exitOf(event.exit.code, event.exit.signal) : notRun(words[0] ?? '', Object.assign(new Error(), event.error)),
      )
    }),
  )
  own.channel?.ref()
  own.send({ id, words, options: { cwd: process.cwd(), env: { ...withoutOtherClusters(process.env), ...env } } }, () => {})
  return { kill: () => void own.send({ id }, () => {}), exit: Promise.all(read).then(() => ended) }
}
