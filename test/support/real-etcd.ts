/** Starts a real etcd, if one is installed, for comparison with Troupe's store. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { mkdtempSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePorts } from './etcd-threads.js'

function has(program: string): boolean {
  try {
    execFileSync(program, ['--version'], { stdio: 'ignore', env: { ...process.env, ETCDCTL_API: '3' } })
    return true
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'ENOENT'
  }
}

/** Returns the reason to skip tests that need this program, or false if it is installed or TROUPE_REQUIRE_TOOLS is set. */
export function noTool(program: 'etcd' | 'etcdctl'): string | false {
  return process.env['TROUPE_REQUIRE_TOOLS'] || has(program) ? false : `${program} is missing: apt-get install etcd-server etcd-client`
}

export interface RealEtcd {
  /** host:port. */
  readonly endpoint: string
  stop(): Promise<void>
}

/** Starts an empty single-member etcd and resolves once it is healthy. */
export async function realEtcd(...flags: string[]): Promise<RealEtcd> {
  const directory = mkdtempSync(join(tmpdir(), 'real-etcd-'))
  const [client, peer] = await freePorts(2)
  const url = `http://127.0.0.1:${client}`
  const peerUrl = `http://127.0.0.1:${peer}`
  const args = ['--data-dir', directory, '--listen-client-urls', url, '--advertise-client-urls', url]
  args.push('--listen-peer-urls', peerUrl, '--initial-advertise-peer-urls', peerUrl, '--initial-cluster', `default=${peerUrl}`)
  args.push('--auth-token', 'simple', '--log-level', 'error', ...flags)
  const child: ChildProcess = spawn('etcd', args, { stdio: 'ignore' })
  const exited = new Promise<void>((resolve) => child.once('exit', () => resolve()))
  for (;;) {
    const ok = await fetch(`${url}/health`).then(
      async (response) => (await response.text()).includes('true'),
      () => false,
    )
    if (ok) break
    if (child.exitCode !== null) throw new Error(`etcd has ended with ${child.exitCode}`)
    await new Promise((resolve) => setTimeout(resolve, 20))
  }
  return {
    endpoint: `127.0.0.1:${client}`,
    async stop() {
      child.kill('SIGKILL')
      await exited
      await rm(directory, { recursive: true, force: true })
    },
  }
}

/** An etcd that can be killed and restarted with its data. */
export interface DurableEtcd {
  readonly url: string
  readonly directory: string
  start(): Promise<void>
  /** Sends SIGKILL and waits for the exit. */
  kill(): Promise<void>
  /** Kills etcd and removes its data directory. */
  remove(): Promise<void>
}

/** Starts a single-member etcd on reserved ports. `tls` holds the paths of PEM files and makes etcd require client certificates. */
export async function durableEtcd(tls?: { readonly ca: string; readonly certificate: string; readonly key: string }): Promise<DurableEtcd> {
  const directory = mkdtempSync(join(tmpdir(), 'durable-etcd-'))
  const [client, peer, metrics] = await freePorts(3)
  const url = `${tls ? 'https' : 'http'}://127.0.0.1:${client}`
  const [peerUrl, metricsUrl] = [`http://127.0.0.1:${peer}`, `http://127.0.0.1:${metrics}`]
  // With TLS, also listen on a second address, which the certificate may not cover.
  const listen = tls ? `${url},${url.replace('127.0.0.1', '127.0.0.2')}` : url
  const args = ['--data-dir', directory, '--listen-client-urls', listen, '--advertise-client-urls', url]
  args.push('--listen-peer-urls', peerUrl, '--initial-advertise-peer-urls', peerUrl, '--initial-cluster', `default=${peerUrl}`)
  args.push('--listen-metrics-urls', metricsUrl, '--log-level', 'error')
  if (tls) args.push('--client-cert-auth', '--trusted-ca-file', tls.ca, '--cert-file', tls.certificate, '--key-file', tls.key)
  let child: ChildProcess | undefined
  const etcd: DurableEtcd = {
    url,
    directory,
    async start() {
      const started = spawn('etcd', args, { stdio: 'ignore' })
      child = started
      for (;;) {
        const answer = await fetch(`${metricsUrl}/health`).then(
          (response) => response.text(),
          () => '',
        )
        if (answer.includes('true')) return
        if (started.exitCode !== null) throw new Error(`etcd has ended with ${started.exitCode}`)
        await new Promise((resolve) => setTimeout(resolve, 20))
      }
    },
    async kill() {
      const killed = child
      child = undefined
      if (!killed || killed.exitCode !== null) return
      const exited = new Promise((resolve) => killed.once('exit', resolve))
      killed.kill('SIGKILL')
      await exited
    },
    async remove() {
      await etcd.kill()
      await rm(directory, { recursive: true, force: true })
    },
  }
  await etcd.start()
  return etcd
}

/** A real etcd cluster, of three members by default. */
export interface RealCluster {
  /** host:port of each member. */
  readonly endpoints: readonly string[]
  /** The PIDs of the running members. */
  readonly pids: readonly number[]
  /** Resolves with the leader's endpoint once all responding members agree on it. */
  leader(): Promise<string>
  /** Starts the member at this endpoint with its existing data. */
  start(endpoint: string): void
  /** Sends SIGKILL and waits for the exit. */
  kill(endpoint: string): Promise<void>
  stop(): Promise<void>
}

/** Returns a member's own ID and its leader's ID. Uses the JSON gateway, because the IDs are too large for the numbers of our codec. */
async function statusOf(endpoint: string): Promise<{ readonly leader: string; readonly member: string }> {
  const response = await fetch(`http://${endpoint}/v3/maintenance/status`, { method: 'POST', body: '{}' })
  const { leader, header } = (await response.json()) as { leader: string; header: { member_id: string } }
  return { leader, member: header.member_id }
}

/** Starts a cluster in this directory. Does not wait for a leader to be elected. */
export async function realCluster(directory: string, size = 3): Promise<RealCluster> {
  const ports = await freePorts(2 * size)
  const members = Array.from({ length: size }, (_, i) => ({
    name: `m${i}`,
    endpoint: `127.0.0.1:${ports[i]}`,
    peer: `http://127.0.0.1:${ports[i + size]}`,
  }))
  const initial = members.map(({ name, peer }) => `${name}=${peer}`).join(',')
  const running = new Map<string, ChildProcess>()
  const cluster: RealCluster = {
    endpoints: members.map(({ endpoint }) => endpoint),
    get pids() {
      return [...running.values()].flatMap(({ pid }) => pid ?? [])
    },
    async leader() {
      for (;;) {
        const all = await Promise.all(cluster.endpoints.map((endpoint) => statusOf(endpoint).catch(() => undefined)))
        const said = all.flatMap((one) => one ?? [])
        const at = all.findIndex((one) => one && one.leader === one.member)
        if (at >= 0 && said.every(({ leader }) => leader === all[at]?.leader)) return cluster.endpoints[at] as string
        await new Promise((resolve) => setTimeout(resolve, 50))
      }
    },
    start(endpoint) {
      const member = members.find((one) => one.endpoint === endpoint)
      if (!member) throw new Error(`there is no member at ${endpoint}`)
      const url = `http://${endpoint}`
      const args = ['--name', member.name, '--data-dir', join(directory, member.name), '--log-level', 'error']
      args.push('--listen-client-urls', url, '--advertise-client-urls', url, '--initial-cluster', initial)
      args.push('--listen-peer-urls', member.peer, '--initial-advertise-peer-urls', member.peer)
      running.set(endpoint, spawn('etcd', args, { stdio: 'ignore' }))
    },
    async kill(endpoint) {
      const child = running.get(endpoint)
      if (!child) return
      running.delete(endpoint)
      const exited = new Promise((resolve) => child.once('exit', resolve))
      child.kill('SIGKILL')
      await exited
    },
    async stop() {
      await Promise.all(cluster.endpoints.map((endpoint) => cluster.kill(endpoint)))
    },
  }
  for (const { endpoint } of members) cluster.start(endpoint)
  return cluster
}
