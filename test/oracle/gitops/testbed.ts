/** A Troupe cluster whose pods become ready by themselves, and the controllers that run against it. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, mkdirSync, openSync, readFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { type Cluster, createCluster } from '../../../src/library/index.js'
import { type Api, apiOf } from '../../support/cluster.js'
import { programPath } from './upstream.js'

export class Testbed {
  readonly cluster: Cluster
  /** The programs' home, which also has their logs. */
  readonly folder: string
  readonly #api: Api
  readonly #running: { name: string; child: ChildProcess; exited: Promise<unknown> }[] = []

  static async start(folder: string): Promise<Testbed> {
    mkdirSync(folder, { recursive: true })
    const small = { replicas: 1, spares: 0, whyHistory: 0, sharedThreads: ['*'], disable: ['proxy', 'dns'] }
    return new Testbed(await createCluster({ runtime: 'sim', nodes: 6, startTimeoutMs: 120_000, ...small }), folder)
  }

  private constructor(cluster: Cluster, folder: string) {
    this.cluster = cluster
    this.folder = folder
    this.#api = apiOf(readFileSync(cluster.kubeconfigPath, 'utf8'))
  }

  /** Starts a program of TROUPE_GITOPS_BIN as the cluster's administrator. Its arguments must bind its listeners to loopback. */
  run(name: string, args: readonly string[], variables: Record<string, string> = {}): void {
    const log = openSync(join(this.folder, `${name}.log`), 'a')
    const env = { PATH: process.env['PATH'], HOME: this.folder, TMPDIR: this.folder, KUBECONFIG: this.cluster.kubeconfigPath, ...variables }
    const child = spawn(programPath(name), args, { env, cwd: this.folder, stdio: ['ignore', log, log] })
    closeSync(log)
    this.#running.push({ name, child, exited: once(child, 'exit') })
  }

  /** Resolves with the response's body. Rejects unless the request succeeds, and if a program has ended. */
  async request(method: string, path: string, body?: unknown, contentType = 'application/json') {
    this.#requireRunning()
    const response = await this.#api.request(method, path, body, { 'content-type': contentType })
    if (response.status < 300) return response.body
    throw Object.assign(new Error(`${method} ${path}: ${response.status} ${response.body?.message}`), { status: response.status })
  }

  async stop(): Promise<void> {
    for (const { child } of this.#running) child.kill('SIGKILL')
    await Promise.allSettled(this.#running.map(({ exited }) => exited))
    this.#api.close()
    await this.cluster.stop()
  }

  #requireRunning(): void {
    const ended = this.#running.find(({ child }) => child.exitCode !== null || child.signalCode !== null)
    if (ended) throw new Error(`${ended.name} has ended: ${readFileSync(join(this.folder, `${ended.name}.log`), 'utf8').slice(-500)}`)
  }
}

export async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  await once(server.close(), 'close')
  return port
}
