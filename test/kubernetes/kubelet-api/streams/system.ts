/** Runs a cluster in a child process, with every component that serves streams, and reports the resources that its processes hold. */
import { once } from 'node:events'
import { existsSync, mkdtempSync, readdirSync, readFileSync, readlinkSync, rmSync } from 'node:fs'
import { globalAgent } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { call, callWithin } from '../../../../src/cli/local-clusters/socket/call.js'
import { post } from '../../../../src/cli/local-clusters/socket/client.js'
import { stream } from '../../../../src/cli/local-clusters/socket/session.js'
import { type Api, apiOf, until } from '../../../support/cluster.js'
import { backend, ingress, object } from '../../../support/ingress.js'
import { programsOf, type Running, startTroupe } from '../../../support/troupe.js'
import type { Address } from './clients.js'
import { testDelivery } from './delivery.js'
import { podManifest } from './pod.js'

export interface SystemOptions {
  readonly runtime: 'sim' | 'process' | 'oci' | 'cri'
  /** Uploads that the runtime's own streaming server refuses or cuts short. */
  readonly lossyUploads?: RegExp
  readonly env?: Record<string, string>
  /** For a node in another process: arguments of `troupe up`, and how to start the node. */
  readonly remote?: {
    readonly upArguments: readonly string[]
    join(token): Promise<{ name: string; pid: number; socket: string; restartRuntime(): Promise<void> }>
  }
}

const paths = { pods: '/api/v1/namespaces/default/pods', configMaps: '/api/v1/namespaces/default/configmaps' }
const mergePatch = { 'content-type': 'application/merge-patch+json' }

export class System {
  readonly options: SystemOptions
  readonly #directory = mkdtempSync(join(tmpdir(), 'troupe-streams-'))
  #pods = 0
  #node
  #socket: string
  #rest: Api
  process: Running
  pod: string
  api: Address
  commands: Address
  ingress: { http: Address; https: Address }
  dashboard: { address: Address; token: string }

  constructor(options: SystemOptions) {
    this.options = options
  }

  get kubelet() {
    return `kubelet-${this.#node?.name ?? 'node-1'}`
  }

  async start() {
    const { runtime, env, remote } = this.options
    const nodes = remote?.upArguments ?? ['--runtime', runtime, '--nodes', '1']
    const addons = ['--addons', 'ingress', '--addon-option', 'ingress.httpPort=18080', '--addon-option', 'ingress.httpsPort=18443']
    const args = ['up', ...nodes, ...addons, '--data-dir', join(this.#directory, 'data'), '--start-timeout', '5m', '--json', '--quiet']
    this.process = startTroupe(args, { TROUPE_STATE_DIR: this.#directory, ...env })
    const failure = await Promise.race([once(this.process.child.stdout, 'data').then(() => undefined), this.process.exited])
    if (failure) throw new Error(failure.stderr)
    const { socket, kubeconfig, server } = JSON.parse(readFileSync(join(this.#directory, 'troupe.json'), 'utf8'))
    this.#socket = socket
    this.#rest = apiOf(readFileSync(kubeconfig, 'utf8'))
    const { hostname: host, port } = new URL(server)
    const { ca, cert, key } = this.#rest.tls
    this.api = { to: { host, port: Number(port) }, tls: { ca, cert, key, host } }
    this.commands = { to: { path: socket } }
    this.ingress = {
      http: { to: { host: '127.0.0.1', port: 18_080 } },
      https: { to: { host: '127.0.0.1', port: 18_443 }, tls: { rejectUnauthorized: false } },
    }
    this.#node = await remote?.join(await callWithin(socket, 'tokens.create', {}, 60_000))
    const spec = { selector: { app: 'far-end' }, ports: [{ port: 80, targetPort: 8080 }] }
    await this.#create('/api/v1/namespaces/default/services', object('v1', 'Service', 'far-end', { spec }))
    await this.#create('/apis/networking.k8s.io/v1/namespaces/default/ingresses', ingress('all', { defaultBackend: backend('far-end') }))
    // Enough data for a backup or a watch to fill every buffer between the store and the client.
    const bulk = runtime === 'sim' ? Array.from({ length: 12 }, (_, i) => [`bulk-${i}`, 'x'.repeat(900_000)]) : []
    for (const [name, value = ''] of [['ticker'], ['still'], ...bulk])
      await this.#create(paths.configMaps, object('v1', 'ConfigMap', name, { data: { value } }))
    await Promise.all([this.replacePod(), this.startDashboard()])
  }

  async dispose() {
    this.#rest?.close()
    this.process.child.kill()
    await this.process.exited
    rmSync(this.#directory, { recursive: true, force: true })
  }

  async #create(path, body) {
    await until(`${body.kind} ${body.metadata.name} is created`, async () => {
      const { status, text } = await this.#rest.request('POST', path, body)
      return status === 201 || status === 409 || Promise.reject(text)
    })
  }

  tick = (value: number) => this.#rest.request('PATCH', `${paths.configMaps}/ticker`, { data: { value: String(value) } }, mergePatch)
  testDelivery = (t, skipped?: RegExp) => testDelivery(t, this.#rest, this.api, this.kubelet.slice('kubelet-'.length), skipped)
  deletePod = () => this.#rest.request('DELETE', `${paths.pods}/${this.pod}`)
  stopDashboard = () => call(this.#socket, 'dashboard.stop', {}, { timeoutMs: 60_000 })

  /** Resolves when the command socket has closed. Until then it serves its streams, and a backup could finish. */
  async stop() {
    await post(this.#socket, '/down')
    await until('the command socket is closed', () => !existsSync(this.#socket))
  }

  async replacePod() {
    if (this.pod) await this.deletePod()
    this.pod = `far-end-${++this.#pods}`
    await this.#create(paths.pods, podManifest(this.pod, this.kubelet.slice('kubelet-'.length)))
    await this.ready()
  }

  async startDashboard() {
    const { url, port } = await call(this.#socket, 'dashboard.start', {}, { timeoutMs: 60_000 })
    this.dashboard = { address: { to: { host: '127.0.0.1', port } }, token: url.split('#token=')[1] }
  }

  /** Resolves when the Pod runs, its log can be read and, unless it is simulated, the ingress reaches it. */
  async ready() {
    await until('the pod runs and has a log', async () => {
      const { status, text } = await this.#rest.request('GET', `${paths.pods}/${this.pod}/log?container=quiet`)
      const { body } = await this.#rest.request('GET', `${paths.pods}/${this.pod}`)
      const areRunning = body.status.containerStatuses?.every(({ state }) => state.running)
      return (status === 200 && text !== '' && areRunning) || Promise.reject(`${text} ${JSON.stringify(body.status)}`)
    })
    if (this.options.runtime === 'sim') return
    await until('the ingress leads to the pod', async () => {
      const response = await fetch('http://127.0.0.1:18080/control/name', {
        headers: { connection: 'close' },
        signal: AbortSignal.timeout(10_000),
      })
      const text = await response.text()
      return text === this.pod || Promise.reject(text)
    })
  }

  /** Sends a control request to the Pod's server (see pod.ts). A simulated Pod has no server. */
  async control(name: string) {
    if (this.options.runtime === 'sim') return
    await until(`the pod is told to ${name}`, async () => {
      const { status, text } = await this.#rest.request('GET', `${paths.pods}/${this.pod}:8080/proxy/control/${name}`)
      return status === 200 || Promise.reject(text)
    })
  }

  /** Resolves when the actors run again. */
  async kill(...names: string[]) {
    const socket = (names[0] === this.kubelet && this.#node?.socket) || this.#socket
    const actors = async () => (await call(socket, 'actors')).filter(({ name }) => names.includes(name))
    const before = await actors()
    if (before.length !== names.length) throw new Error(`No such actors: ${names}`)
    await Promise.all(names.map((name) => call(socket, 'kill', { name })))
    await until(`${names} restarted`, async () =>
      (await actors()).every(({ state, restarts }, i) => state === 'running' && restarts > before[i].restarts),
    )
  }

  async killRuntime() {
    if (this.#node) return this.#node.restartRuntime()
    const [, killed] = this.processes()
    process.kill(killed, 'SIGKILL')
    await until('the runtime server restarted', () => (this.processes()[1] ?? killed) !== killed)
  }

  /** The cluster's process, then the runtime server and a joined node. */
  processes(): number[] {
    const family = [this.process.pid, this.#node?.pid].flatMap((pid) => (pid ? programsOf(pid) : []))
    return family.filter(({ command }) => /^\S*node (--\S+ )*\S*\/dist\/\S*\/(main|server)\.js/.test(command)).map(({ pid }) => pid)
  }

  #sockets(): string[] {
    return [this.#socket, this.#node?.socket].filter(Boolean)
  }

  /** Returns every actor exit that was neither a kill nor a shutdown. */
  async crashes(): Promise<string[]> {
    const found = []
    for (const socket of this.#sockets())
      for await (const { type, actor, message, stack = '' } of stream(socket, 'journal', { kind: 'event' }))
        if (type === 'ended' && !/^ended \((killed|shutdown)/.test(message)) found.push(`${actor} ${message} ${stack}`)
    return found
  }

  async #activeActors(): Promise<number> {
    const actors = (await Promise.all(this.#sockets().map((socket) => call(socket, 'actors')))).flat()
    return actors.filter(({ state }) => state === 'running').length
  }

  /**
   * Returns the sockets, log files, watches, threads and pipes that Troupe's processes hold. The threads and pipes of actors and of the
   * spare threads are left out, because their number varies.
   */
  async holdings() {
    const { text: metrics } = await this.#rest.request('GET', '/metrics')
    const watches = metrics
      .split('\n')
      .filter((line) => /^apiserver_longrunning_requests.*"configmaps"/.test(line) && !line.includes('"cluster"'))
    const actors = await this.#activeActors()
    this.#rest.close()
    globalAgent.destroy()
    await sleep(50)
    const pids = this.processes()
    const files = pids.flatMap((pid) => readdirSync(`/proc/${pid}/fd`).map((fd) => describe(pid, fd)))
    const threads = pids.flatMap(threadNames)
    if (actors !== (await this.#activeActors())) return this.holdings()
    // A cluster keeps two spare threads, and starts them a second after the last actor. A third spare would be a leak.
    const expectedThreads = actors + Math.min(2, threads.filter((name) => name.startsWith('spare ')).length)
    return {
      sockets: withoutPools(pids, files),
      logs: files.filter((file) => /\.log\b/.test(file)),
      watches: watches.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0),
      threads: threads.length - expectedThreads,
      // A thread's event loop has both ends of one pipe.
      pipes: files.filter((file) => file.startsWith('pipe:')).length - 2 * expectedThreads,
    }
  }
}

/** The sockets among `files`, each with its TCP addresses. Connections between Troupe's own threads and processes are pooled, and left out. */
function withoutPools(pids: readonly number[], files: readonly string[]): string[] {
  const rows = pids.flatMap((pid) => readFileSync(`/proc/${pid}/net/tcp`, 'utf8').split('\n')).map((line) => line.trim().split(/\s+/))
  const addresses = new Map(rows.map((fields) => [`socket:[${fields[9]}]`, fields.slice(1, 3)]))
  const sockets = files
    .filter((file) => file.startsWith('socket:'))
    .map((file) => ({ file, ends: addresses.get(file.split(' ')[0]) ?? [] }))
  const own = new Set(sockets.map(({ ends }) => ends.join()))
  return sockets.filter(({ ends }) => ends.length === 0 || !own.has(ends.toReversed().join())).map(({ file, ends }) => `${file} ${ends}`)
}

function threadNames(pid: number): string[] {
  return readdirSync(`/proc/${pid}/task`).flatMap((id) => {
    try {
      return readFileSync(`/proc/${pid}/task/${id}/comm`, 'utf8')
    } catch {
      return []
    }
  })
}

function describe(pid: number, fd: string): string {
  try {
    return `${readlinkSync(`/proc/${pid}/fd/${fd}`)} of ${pid}`
  } catch {
    return ''
  }
}
