/** One cluster with the nodes to compare. Each real kubelet has its own test host and containerd. Call enterHostNetwork() first. */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readdirSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import { type Cluster, createCluster } from '../../../src/library/index.js'
import { startContainerd } from '../../support/containerd.js'
import { bridgeAddress, type Host, startHost } from '../../support/hosts.js'
import { type BuiltImage, buildImage } from '../../support/image-builder.js'
import { baseLayer, recipes } from '../../support/image-recipes.js'
import { joinArguments, joinHost } from '../../support/join.js'
import { until } from '../../support/until.js'
import { startUpstreamKubelet } from '../../support/upstream-kubelet.js'
import { Observer } from './observer.js'

/** On the bridge, this port serves `/status/CODE` for hooks, and a registry with `pulledImage`. */
export const serverPort = 5000
export const pulledImage = 'registry.test/pulled:2'

/** Without a cluster DNS, upstream warns about every pod. */
const upstreamSettings = { clusterDNS: ['10.96.0.10'], clusterDomain: 'cluster.local', registryPullQPS: 0, serializeImagePulls: false }

export interface TestNode {
  readonly name: string
  readonly client: Cluster['client']
  readonly observer: Observer
  /** Absent on the simulated node. */
  readonly host?: Host
}

export class Testbed {
  readonly #cleanups: (() => unknown)[] = []
  readonly #leakChecks: (() => Promise<string[]>)[] = []

  /** With `self`, the node `troupe` runs a second upstream kubelet. Call stop() even if it fails. */
  async start(self = false): Promise<{ release: string; upstream: TestNode; troupe: TestNode; simulated: TestNode }> {
    const printed = execFileSync(`${process.env['TROUPE_UPSTREAM_BIN']}/kubelet`, ['--version'], { encoding: 'utf8' })
    const [, release, kubernetesVersion] = /v((1\.\d+)\S*)/.exec(printed)
    const cluster = await createCluster({ runtime: 'sim', nodes: 1, replicas: 1, advertiseAddress: bridgeAddress, kubernetesVersion })
    this.#cleanups.push(() => cluster.stop())
    const { client } = cluster
    const [simulated] = await client.list('nodes')
    const observer = new Observer(client)
    this.#cleanups.push(() => observer.stop())
    const server = await startServer()
    this.#cleanups.push(() => server.close().closeAllConnections())
    const starts = [this.#startNode(cluster, 'first', '10.250.0.0/24'), this.#startNode(cluster, 'second', self && '10.251.0.0/24')]
    await Promise.allSettled(starts)
    const [upstream, troupe] = (await Promise.all(starts)).map((host) => ({ name: host.name, client, observer, host }))
    return { release, upstream, troupe, simulated: { name: simulated.metadata.name, client, observer } }
  }

  /** What Troupe's node still holds after its pods are gone. */
  async leaks(): Promise<string[]> {
    let found: string[] = []
    const isClean = async () => (found = (await Promise.all(this.#leakChecks.map((check) => check()))).flat()).length === 0
    await until('the node is clean', isClean, 60_000).catch(() => {})
    return found
  }

  async stop(): Promise<void> {
    for (let cleanup = this.#cleanups.pop(); cleanup; cleanup = this.#cleanups.pop()) await cleanup()
  }

  /** Starts upstream's kubelet if `podCidr` is given. Troupe's configures its own pod network. */
  async #startNode(cluster: Cluster, name: string, podCidr: string | false): Promise<Host> {
    const host = await startHost(name)
    this.#cleanups.push(() => host.kill())
    const containerd = await startContainerd(host, { podCidr: podCidr || undefined, mirror: `http://${bridgeAddress}:${serverPort}` })
    const credentials = await cluster.tokens.create()
    if (podCidr) startUpstreamKubelet(host, cluster, credentials.token, upstreamSettings)
    else {
      await joinHost(host, [...joinArguments(credentials), '--data-dir', `${host.dir}/node`])
      this.#leakChecks.push(async () => [
        ...(await containerd.ctr(['containers', 'list', '-q'])).split('\n').flatMap((id) => (id ? `container ${id}` : [])),
        ...filesIn(host.path('/var/lib/cni/networks')).filter((file) => /\/[\d.]+$/.test(file)),
        ...filesIn(`${host.dir}/node`).filter((file) => /\/pods\/[^/]+$/.test(file)),
      ])
    }
    await until(`node ${name} is ready`, async () => {
      const { status, spec } = await cluster.client.get(`node/${name}`)
      return status.conditions.some(({ type, status }) => type === 'Ready' && status === 'True') && !spec.taints?.length
    })
    return host
  }
}

const filesIn = (directory: string): string[] =>
  existsSync(directory) ? readdirSync(directory, { recursive: true }).map((file) => `${directory}/${file}`) : []

async function startServer(): Promise<Server> {
  const image: BuiltImage = await buildImage([baseLayer()], { config: { ...recipes.busybox.config, WorkingDir: '/tmp' } })
  const server = createServer(({ url }, response) => {
    const [, wanted] = /^\/v2\/pulled\/(?:manifests|blobs)\/([^?]+)/.exec(url) ?? []
    const blob = wanted === '2' ? image.root : [image.root, ...image.blobs].find(({ digest }) => digest === wanted)
    if (!blob) return void response.writeHead(Number(/^\/status\/(\d{3})$/.exec(url)?.[1] ?? 404)).end()
    const headers = { 'content-type': blob.mediaType, 'content-length': blob.bytes.length, 'docker-content-digest': blob.digest }
    response.writeHead(200, headers).end(blob.bytes)
  })
  await once(server.listen(serverPort, bridgeAddress), 'listening')
  return server
}
