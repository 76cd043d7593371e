/** Starts upstream's kube-apiserver on a real etcd, and a Troupe of the same release, with the same flags. Controllers run only on request. */

import { execFileSync, spawn } from 'node:child_process'
import { generateKeyPairSync, randomUUID } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { Agent, get } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describeCrashes } from '../../src/base/crash-report.js'
import type { KubernetesVersion } from '../../src/base/kubernetes-version.js'
import { createHttpTransport } from '../../src/kubernetes/client/drivers/http.js'
import { type Cluster, createCluster } from '../../src/library/index.js'
import { type Answer, apiOf, send, until } from '../support/cluster.js'
import { freePorts } from '../support/etcd-threads.js'
import { noTool, realEtcd } from '../support/real-etcd.js'

export type Send = (method: string, path: string, body?: unknown, headers?: Record<string, string>) => Promise<Answer>

/** Sends a GET request, and resolves when its response begins. */
export type Open = (path: string) => Promise<IncomingMessage>

interface Started extends Both {
  readonly release: string
  readonly version: KubernetesVersion
  /** Upstream's comes first. */
  readonly urls: string[]
  readonly opens: Open[]
}

export interface Both {
  readonly upstream: Send
  readonly troupe: Send
}

const bin = process.env['TROUPE_UPSTREAM_BIN']
const noBinary = 'TROUPE_UPSTREAM_BIN is not set: micromamba install -c conda-forge kubernetes-server=1.34'

/** Why the servers cannot start, or false. */
export const noOracle: string | false = (!bin && !process.env['TROUPE_REQUIRE_TOOLS'] && noBinary) || noTool('etcd')

export class Servers {
  readonly #directory = mkdtempSync(join(tmpdir(), 'troupe-oracle-'))
  readonly #urls: string[] = []
  readonly #opens: Open[] = []
  readonly #token = randomUUID()
  /** What has gone wrong with each process since its start, if anything. */
  readonly #troubles: (() => string)[] = []
  readonly #cleanups: (() => unknown)[] = [() => rmSync(this.#directory, { recursive: true, force: true })]

  readonly #otherTokens: string

  /** `otherTokens` has further lines for the file of static tokens. */
  constructor(otherTokens = '') {
    this.#otherTokens = otherTokens
  }

  /**
   * `more` has further flags for both API servers. With `controllerFlags`, both also get their controllers and their scheduler. Call stop()
   * even if it fails.
   */
  async start(more: object = {}, controllerFlags?: object): Promise<Started> {
    if (!bin) throw new Error(noBinary)
    const [, release, version] = /v((1\.\d+)\S*)/.exec(execFileSync(join(bin, 'kube-apiserver'), ['--version'], { encoding: 'utf8' }))
    const flags = {
      'token-auth-file': this.file('tokens.csv', `${this.#token},bench-admin,1,system:masters\n${this.#otherTokens}`),
      'service-cluster-ip-range': '10.96.0.0/16',
      'service-account-issuer': 'https://kubernetes.default.svc.cluster.local',
      'authorization-mode': 'Node,RBAC',
      ...more,
    }
    // Both must settle, so that stop() knows all that was started.
    const starts = [this.#upstream(flags, controllerFlags), this.#troupe(version, flags, controllerFlags)]
    await Promise.allSettled(starts)
    const [upstream, troupe] = await Promise.all(starts)
    return { release, version: version as KubernetesVersion, upstream, troupe, urls: this.#urls, opens: this.#opens }
  }

  /** An administrator's transport to upstream's API server. */
  upstreamTransport() {
    const ca = readFileSync(join(this.#directory, 'apiserver.crt'), 'utf8')
    const transport = createHttpTransport({ server: this.#urls[0], ca, token: this.#token })
    this.#cleanups.push(() => transport.close())
    return transport
  }

  /** Throws if one of upstream's programs has ended or one of Troupe's actors has crashed. */
  check(): void {
    const troubles = this.#troubles.map((describe) => describe()).filter(Boolean)
    if (troubles.length > 0) throw new Error(troubles.join('\n'))
  }

  async stop(): Promise<void> {
    for (let cleanup = this.#cleanups.pop(); cleanup; cleanup = this.#cleanups.pop()) await cleanup()
  }

  /** Writes a file that stop() removes, and returns its path. */
  file(name: string, text: string): string {
    writeFileSync(join(this.#directory, name), text, { mode: 0o600 })
    return join(this.#directory, name)
  }

  #sender(side: number, server: string, ca: () => string | Buffer): Send {
    const [agent, streams] = [new Agent({ keepAlive: true, maxSockets: 16 }), new Agent()]
    this.#cleanups.push(() => [agent, streams].map((one) => one.destroy()))
    const authorization = `Bearer ${this.#token}`
    this.#urls[side] = server
    this.#opens[side] = (path) =>
      new Promise((resolve, reject) =>
        get(new URL(path, server), { ca: ca(), agent: streams, headers: { authorization } }, resolve).on('error', reject),
      )
    return (method, path, body, headers) => send(new URL(path, server), method, body, { authorization, ...headers }, { ca: ca(), agent })
  }

  async #troupe(kubernetesVersion: string, kubeApiServer: object, kubeControllerManager: object | undefined): Promise<Send> {
    const controllers = kubeControllerManager ? { kubeControllerManager } : { disable: ['controllers', 'scheduler'] }
    const cluster: Cluster = await createCluster({
      runtime: 'sim',
      nodes: 0,
      replicas: 1,
      ...controllers,
      kubernetesVersion,
      kubeApiServer,
    })
    this.#cleanups.push(() => cluster.stop())
    this.#troubles.push(() => describeCrashes(cluster.crashes()))
    const { ca } = apiOf(cluster.kubeconfig).tls
    return this.#sender(1, cluster.server, () => ca as Buffer)
  }

  #spawn(name: string, flags: object): void {
    const args = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`)
    const child = spawn(join(bin, name), args, { stdio: ['ignore', 'ignore', 'pipe'] })
    let log = ''
    let trouble = ''
    child.stderr.on('data', (chunk) => (log = `${log}${chunk}`.slice(-2_000)))
    child.once('error', (error) => (trouble = `${name}: ${error.message}`))
    const closed = new Promise((resolve) => child.once('close', (code) => resolve((trouble ||= `${name} ended with ${code}:\n${log}`))))
    this.#cleanups.push(() => (child.kill('SIGKILL') ? closed : undefined))
    this.#troubles.push(() => trouble)
  }

  #upstreamControllers(flags: object, key: string): void {
    const ca = join(this.#directory, 'apiserver.crt')
    const kubeconfig = JSON.stringify({
      clusters: [{ name: 'a', cluster: { server: this.#urls[0], 'certificate-authority': ca } }],
      users: [{ name: 'a', user: { token: this.#token } }],
      contexts: [{ name: 'a', context: { cluster: 'a', user: 'a' } }],
      'current-context': 'a',
    })
    // Troupe's components have no client-side rate limit.
    const client = { kubeconfig: this.file('kubeconfig', kubeconfig), 'kube-api-qps': 1000, 'kube-api-burst': 1000 }
    const shared = { ...client, 'leader-elect': false, 'secure-port': 0 }
    this.#spawn('kube-scheduler', shared)
    this.#spawn('kube-controller-manager', {
      ...flags,
      ...shared,
      'use-service-account-credentials': true,
      'service-account-private-key-file': key,
      'root-ca-file': ca,
      'flex-volume-plugin-dir': this.#directory,
      // Troupe's volume binder reacts to each change, and upstream's to some only at this interval.
      'pvclaimbinder-sync-period': '1s',
    })
  }

  async #upstream(shared: object, controllerFlags: object | undefined): Promise<Send> {
    const etcd = await realEtcd()
    this.#cleanups.push(() => etcd.stop())
    const [port] = await freePorts(1)
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
    const key = this.file('sa.key', privateKey.export({ type: 'sec1', format: 'pem' }) as string)
    const flags = {
      ...shared,
      'etcd-servers': `http://${etcd.endpoint}`,
      'bind-address': '127.0.0.1',
      'advertise-address': '127.0.0.1',
      'endpoint-reconciler-type': 'none',
      'secure-port': port,
      'cert-dir': this.#directory,
      'service-account-key-file': key,
      'service-account-signing-key-file': key,
      // These two are Troupe's defaults, and kubeadm's.
      'enable-admission-plugins': 'NodeRestriction',
      'allow-privileged': true,
    }
    this.#spawn('kube-apiserver', flags)
    let ca: Buffer | undefined
    const request = this.#sender(0, `https://127.0.0.1:${port}`, () => ca)
    await until('kube-apiserver is ready', async () => {
      if (this.#troubles.some((describe) => describe())) return true
      ca = readFileSync(join(this.#directory, 'apiserver.crt'))
      return (await request('GET', '/readyz')).status === 200
    })
    this.check()
    if (controllerFlags) this.#upstreamControllers(controllerFlags, key)
    return request
  }
}
