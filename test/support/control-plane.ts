/** A highly available control plane on test hosts, set up as in docs/guides/machines.md. Each host runs etcd and Troupe. */
import { once } from 'node:events'
import { copyFileSync, readFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { createSystemClock } from '../../src/base/platform/system-clock.js'
import { createClient } from '../../src/kubernetes/client/client.js'
import { createHttpTransport } from '../../src/kubernetes/client/drivers/http.js'
import { apiOf, until } from './cluster.js'

export const leaseNames = ['kube-controller-manager', 'kube-scheduler']

export class ControlPlane {
  /** By Lease: the hosts that believe that they lead, according to their logs. */
  leaders = Object.fromEntries(leaseNames.map((name) => [name, new Set()]))
  /** Each time that a host began to lead while another still did. */
  overlaps = []
  processes = new Map()
  #transports = []

  constructor(hosts, args = []) {
    this.hosts = hosts
    this.args = args
  }

  async start() {
    const [first, ...others] = this.hosts
    await Promise.all(this.hosts.map((host) => this.#startEtcd(host)))
    await this.startTroupe(first)
    for (const { dir } of others) copyFileSync(`${first.dir}/pki.json`, `${dir}/pki.json`)
    await Promise.all(others.map((host) => this.startTroupe(host)))
  }

  async startTroupe(host) {
    const etcd = [...new Set([host, ...this.hosts])].map(({ address }) => `http://${address}:2379`)
    const flags = `--advertise-address ${host.address} --port 6443 --store etcd=${etcd} --pki pki.json --kubeconfig admin.conf --json -v`
    const running = host.troupe(['up', ...flags.split(' '), ...this.args])
    this.processes.set(host, running)
    createInterface({ input: running.child.stderr }).on('line', (line) => {
      const [, change, lease] = /(Became the leader|Stopped leading) \{"lease":"(.*)"/.exec(line) ?? []
      if (change === 'Stopped leading') this.leaders[lease].delete(host)
      else if (change && this.leaders[lease].add(host).size > 1) this.overlaps.push(`${host.name}: ${line}`)
    })
    const failure = await Promise.race([once(running.child.stdout, 'data').then(() => undefined), running.exited])
    if (failure) throw new Error(`troupe up on ${host.name} exited with ${failure.code}:\n${failure.stderr}`)
  }

  #startEtcd(host) {
    const peer = ({ address }) => `http://${address}:2380`
    const client = `http://${host.address}:2379`
    host.spawn(`exec etcd --name ${host.name} --pre-vote --listen-client-urls ${client} --advertise-client-urls ${client} \
      --listen-peer-urls ${peer(host)} --initial-advertise-peer-urls ${peer(host)} \
      --initial-cluster ${this.hosts.map((one) => `${one.name}=${peer(one)}`)} 2>etcd.log`)
    return until(`etcd on ${host.name}`, async () => (await fetch(`${client}/health`)).ok)
  }

  /** A client with the first host's credentials, which fails over among `hosts`. */
  client(hosts = this.hosts) {
    const { ca, cert, key } = apiOf(readFileSync(`${this.hosts[0].dir}/admin.conf`, 'utf8')).tls
    const transport = createHttpTransport({ server: hosts.map(({ address }) => `https://${address}:6443`), ca, cert, key })
    this.#transports.push(transport)
    return createClient({ transport, clock: createSystemClock(), userAgent: 'test' })
  }

  leader() {
    return until('a leader', () => [...this.leaders['kube-controller-manager']][0])
  }

  /** Each fault resolves with the function that ends it. */
  faults = {
    killed: async (host) => {
      await host.kill()
      this.#silenced(host)
      return async () => {
        await host.boot()
        await this.#startEtcd(host)
        await this.startTroupe(host)
      }
    },
    partitioned: async (host) => {
      host.partition()
      return () => host.heal()
    },
    paused: async (host) => {
      this.processes.get(host).kill('SIGSTOP')
      this.#silenced(host)
      return () => this.processes.get(host).kill('SIGCONT')
    },
    stopped: async (host) => {
      const { kill, exited } = this.processes.get(host)
      kill()
      return () => exited.then(() => this.startTroupe(host))
    },
  }

  #silenced(host) {
    for (const leaders of Object.values(this.leaders)) leaders.delete(host)
  }

  async stop() {
    for (const transport of this.#transports) transport.close()
    await Promise.all(this.hosts.map((host) => host.kill()))
  }
}
