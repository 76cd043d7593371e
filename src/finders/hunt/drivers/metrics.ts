/** Fetches /metrics from the ports on which the operator's own processes listen. It needs Linux's /proc to find them. */
import { type ChildProcess, spawn } from 'node:child_process'
import { readdir, readFile, readlink } from 'node:fs/promises'
import { descendantsOf } from './process.js'

/** It runs in the operator's network, and ends with its parent. The reply is null unless the port serves metrics. */
const fetchScript = `process.on('message', ({ port, timeoutMs }) => {
  const fetched = new Promise((resolve, reject) =>
    http.get({ host: '127.0.0.1', port, path: '/metrics', agent: false, signal: AbortSignal.timeout(timeoutMs) }, resolve).on('error', reject))
  fetched.then(async (response) => {
    const text = (await response.setEncoding('utf8').toArray()).join('')
    return response.statusCode === 200 ? (text.match(/^workqueue_\\w*(depth|count){.*/gm) ?? []).join('\\n') : null
  }).catch(() => null).then((text) => process.send({ text }))
})`
const timeoutsMs = { unknown: 2_000, serving: 10_000 }
/** A process may open its port late, but looking for ports is not free. */
const searchesMax = 3
/** Any address, or 127.0.0.1, in the state LISTEN. The groups are the port and the inode. */
const listener = /^ *\d+: (?:0+|0100007F):(\w+) \S+ 0A(?: +\S+){5} +(\d+)/gm

async function listeningPorts(pid: number): Promise<number[]> {
  const sockets = new Set<string>()
  for (const one of [pid, ...descendantsOf(String(pid))])
    for (const file of await readdir(`/proc/${one}/fd`).catch(() => []))
      sockets.add(await readlink(`/proc/${one}/fd/${file}`).catch(() => ''))
  const tables = await Promise.all(['tcp', 'tcp6'].map((name) => readFile(`/proc/${pid}/net/${name}`, 'latin1').catch(() => '')))
  return [...tables.join('').matchAll(listener)].flatMap(([, port = '', inode]) =>
    sockets.has(`socket:[${inode}]`) ? Number.parseInt(port, 16) : [],
  )
}

export class MetricsReader {
  readonly #signal: AbortSignal
  /** By port, whether it served metrics when it was first asked. One that did not is left alone. */
  readonly #serves = new Map<number, boolean>()
  readonly #processes = new Map<number, { searches: number; port?: number }>()
  readonly #fetchers = new Map<string, ChildProcess>()
  #turn: Promise<unknown> = Promise.resolve()

  constructor(signal: AbortSignal) {
    this.#signal = signal
  }

  /** The work queue samples, or ''. `prefix` starts a command in the process's network. */
  read(pid: number, prefix: readonly string[]): Promise<string> {
    const text = this.#turn.then(() => this.#read(pid, prefix))
    this.#turn = text
    return text
  }

  async #read(pid: number, prefix: readonly string[]): Promise<string> {
    const known = this.#processes.get(pid) ?? { searches: 0 }
    this.#processes.set(pid, known)
    const ports = known.port ? [known.port] : known.searches++ < searchesMax ? await listeningPorts(pid) : []
    for (const port of ports.filter((one) => this.#serves.get(one) !== false)) {
      const text = await this.#fetch(port, prefix)
      // A process that was killed meanwhile says nothing about its port.
      if (text !== null || (!this.#serves.has(port) && (await listeningPorts(pid)).includes(port))) this.#serves.set(port, text !== null)
      if (!text) continue
      known.port = port
      return text
    }
    return ''
  }

  #fetch(port: number, prefix: readonly string[]): Promise<string | null> {
    const [program = '', ...args] = [...prefix, process.execPath, '-e', fetchScript]
    const running = this.#fetchers.get(prefix.join())
    const child = running?.connected
      ? running
      : spawn(program, args, { env: { PATH: process.env['PATH'] }, signal: this.#signal, stdio: ['ignore', 'ignore', 'ignore', 'ipc'] }).on(
          'error',
          () => {},
        )
    this.#fetchers.set(prefix.join(), child)
    return new Promise((resolve) => {
      const finish = (reply: unknown): void => {
        child.off('message', finish).off('close', finish)
        resolve(Object(reply).text ?? null)
      }
      child.on('message', finish).on('close', finish)
      child.send({ port, timeoutMs: timeoutsMs[this.#serves.has(port) ? 'serving' : 'unknown'] }, (error) => error && finish(error))
    })
  }
}
