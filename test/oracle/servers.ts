/** Starts upstream's kube-apiserver on a real etcd, and a Troupe of the same release, with the same flags and no controllers. */

import { execFileSync, spawn } from 'node:child_process'
import { generateKeyPairSync, randomUUID } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { Agent } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { KubernetesVersion } from '../../src/base/kubernetes-version.js'
import { createCluster } from '../../src/index.js'
import { type Answer, apiOf, send, until } from '../support/cluster.js'
import { freePorts } from '../support/etcd-threads.js'
import { noTool, realEtcd } from '../support/real-etcd.js'

export type Send = (method: string, path: string, body?: unknown, headers?: Record<string, string>) => Promise<Answer>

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
  readonly #token = randomUUID()
  readonly #cleanups: (() => unknown)[] = [() => rmSync(this.#directory, { recursive: true, force: true })]

  /** `more` has further flags for both, and `urls` has upstream's first. Call stop() even if it fails. */
  async start(more: object = {}): Promise<Both & { release: string; version: KubernetesVersion; urls: string[] }> {
    if (!bin) throw new Error(noBinary)
    const program = join(bin, 'kube-apiserver')
    const [, release, version] = /v((1\.\d+)\S*)/.exec(execFileSync(program, ['--version'], { encoding: 'utf8' }))
    const flags = {
      'token-auth-file': this.#file('tokens.csv', `${this.#token},bench-admin,1,system:masters\n`),
      'service-cluster-ip-range': '10.96.0.0/16',
      'service-account-issuer': 'https://kubernetes.default.svc.cluster.local',
      'authorization-mode': 'Node,RBAC',
      ...more,
    }
    // Both must settle, so that stop() knows all that was started.
    const starts = [this.#upstream(program, flags), this.#troupe(version, flags)]
    await Promise.allSettled(starts)
    const [upstream, troupe] = await Promise.all(starts)
    return { release, version: version as KubernetesVersion, upstream, troupe, urls: this.#urls }
  }

  async stop(): Promise<void> {
    for (let cleanup = this.#cleanups.pop(); cleanup; cleanup = this.#cleanups.pop()) await cleanup()
  }

  #file(name: string, text: string): string {
    writeFileSync(join(this.#directory, name), text, { mode: 0o600 })
    return join(this.#directory, name)
  }

  #sender(server: string, ca: () => string | Buffer): Send {
    const agent = new Agent({ keepAlive: true, maxSockets: 16 })
    this.#cleanups.push(() => agent.destroy())
    return (method, path, body, headers) =>
      send(new URL(path, server), method, body, { authorization: `Bearer ${this.#token}`, ...headers }, { ca: ca(), agent })
  }

  async #troupe(kubernetesVersion: string, kubeApiServer: object): Promise<Send> {
    const options = { runtime: 'sim', nodes: 0, replicas: 1, disable: ['controllers', 'scheduler'] } as const
    const cluster = await createCluster({ ...options, kubernetesVersion, kubeApiServer })
    this.#cleanups.push(() => cluster.stop())
    const { ca } = apiOf(cluster.kubeconfig).tls
    this.#urls[1] = cluster.server
    return this.#sender(cluster.server, () => ca as Buffer)
  }

  async #upstream(program: string, shared: object): Promise<Send> {
    const etcd = await realEtcd()
    this.#cleanups.push(() => etcd.stop())
    const [port] = await freePorts(1)
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
    const key = this.#file('sa.key', privateKey.export({ type: 'sec1', format: 'pem' }) as string)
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
    const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`)
    const child = spawn(program, args, { stdio: ['ignore', 'ignore', 'pipe'] })
    let log = ''
    child.stderr.on('data', (chunk) => (log = `${log}${chunk}`.slice(-2_000)))
    const closed = new Promise((resolve) => child.once('close', resolve))
    this.#cleanups.push(() => (child.kill('SIGKILL') ? closed : undefined))
    let ca: Buffer | undefined
    this.#urls[0] = `https://127.0.0.1:${port}`
    const request = this.#sender(this.#urls[0], () => ca)
    await until('kube-apiserver is ready', async () => {
      if (child.exitCode !== null) return true
      ca = readFileSync(join(this.#directory, 'apiserver.crt'))
      return (await request('GET', '/readyz')).status === 200
    })
    if (child.exitCode !== null) throw new Error(`kube-apiserver ended with ${child.exitCode}:\n${log}`)
    return request
  }
}
