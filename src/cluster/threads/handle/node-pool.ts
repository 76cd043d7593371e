/** The actors and containers of nodes that are added, stopped and removed while the cluster runs. nodes.ts handles the Node objects. */

import { assert } from '../../../base/assert.js'
import { CodedError, codeOf } from '../../../base/errors.js'
import { createLimiter } from '../../../base/limiter.js'
import { removeTree } from '../../../base/machine/user-namespace.js'
import { networkSocketOf } from '../../../base/network-socket.js'
import { ownRootOf } from '../../../base/node-layout.js'
import type { SupervisorSpec } from '../../../kernel/supervision/child-spec.js'
import type { KubeletConfig } from '../../../kubernetes/node/kubelet/config.js'
import type { KubeletProtocol } from '../../../kubernetes/node/kubelet/protocol.js'
import { type NodeSettings, nodeSettings, resolveOptions } from '../../config/options.js'
import { mapWorkers, withPlacement } from '../topology/placement.js'
import { podNetworkNode } from '../topology/pod-network.js'
import { nodeSupervisor, topology } from '../topology/topology.js'
import { extendConfig } from '../topology/workers.js'
import { sendFaultRequest } from './drivers/fault-socket.js'
import type { ClusterParts } from './parts.js'

export interface PoolNode {
  readonly name: string
  /** From 1. It determines the node's addresses. 0 for a kwok node, whose addresses are in `kubelet`. */
  readonly number: number
  /** Additions to the kubelet's configuration. Present only for an added node. */
  readonly kubelet?: Partial<KubeletConfig>
  /** From the labels of an added node. */
  readonly zone?: string | undefined
  readonly running: boolean
}

const actorsOf = (name: string): string => `${name}-actors`

/** Whether the node exists because of a Node object; see kwok-nodes.ts. */
export const isKwok = ({ kubelet }: PoolNode): boolean => kubelet?.kwokUid !== undefined

function simulatedSettingsOf({ name, number, kubelet }: PoolNode): NodeSettings {
  const { ip, podCidr } = nodeSettings(name, number, true)
  return { name, ip: kubelet?.nodeIp ?? ip, podCidr: kubelet?.podCidr ?? podCidr }
}

export class NodePool {
  /** Awaited after each change to list(). */
  onChange = async (): Promise<void> => {}
  afterExclusive = (): void => {}
  readonly #oneAtATime = createLimiter(1)
  readonly #cluster: ClusterParts
  readonly #nodes = new Map<string, PoolNode>()

  constructor(cluster: ClusterParts) {
    this.#cluster = cluster
    const { nodes, components } = cluster.settings
    if (components?.hasKubelets !== false)
      for (const [i, { name, isSkipped }] of nodes.entries()) if (!isSkipped) this.#nodes.set(name, { name, number: i + 1, running: true })
  }

  list(): PoolNode[] {
    return [...this.#nodes.values()]
  }

  /** For a change to both the pool and the Node objects, during which no kwok node may be started or removed. */
  exclusive<T>(change: () => Promise<T>): Promise<T> {
    return this.#oneAtATime(change).finally(() => this.afterExclusive())
  }

  /** The addresses and pod ranges of all simulated nodes. */
  addresses(): Set<string> {
    return new Set(
      this.list()
        .map(simulatedSettingsOf)
        .flatMap(({ ip, podCidr }) => [ip, podCidr]),
    )
  }

  find(name: string): PoolNode | undefined {
    return this.#nodes.get(name)
  }

  /** Throws 'NoSuchNode'. */
  get(name: string): PoolNode {
    const node = this.#nodes.get(name)
    if (node) return node
    throw new CodedError(
      'NoSuchNode',
      `Troupe runs no node of this name; its nodes are: ${[...this.#nodes.keys()].slice(0, 20).join(', ') || 'none'}`,
    )
  }

  /** Why this cluster cannot have more nodes, if so. */
  obstacle(): string | undefined {
    const { components, runtime, nodes, advertiseAddress } = this.#cluster.settings
    if (components?.hasKubelets === false) return 'kubelets are disabled'
    if (advertiseAddress && runtime !== 'sim') return 'a cluster that spans hosts gets its nodes from "troupe join"'
    return runtime !== 'sim' && nodes.length === 0
      ? 'a cluster started with 0 nodes has no container runtime; start it with one node, or with the sim runtime'
      : undefined
  }

  /** The default name and the addresses for a node number. Throws 'InvalidOption' above the limit. */
  settingsOf(number: number): NodeSettings {
    const { settings } = this.#cluster
    const node = resolveOptions({ nodes: number, runtime: settings.runtime }).nodes[number - 1] as NodeSettings
    if (settings.runtime === 'sim') return node
    if (settings.runtime === 'oci') return { ...node, ...podNetworkNode(number, settings) }
    const network = settings.nodes[0]?.ip.split('.', 2).join('.')
    return { ...node, podCidr: `${network}.${number}.0/24`, ip: `${network}.${number}.1` }
  }

  /** Starts the nodes that were added in an earlier run on this data directory, unless the `nodes` option now covers them. */
  async resume(): Promise<void> {
    const { dataDir } = this.#cluster
    const state = await dataDir.readState()
    const removedNodes = this.#removed()
    if (String(state['removedNodes'] ?? []) !== String(removedNodes)) await dataDir.writeState({ ...state, removedNodes })
    const added = (state['addedNodes'] ?? []) as PoolNode[]
    for (const node of this.obstacle() ? [] : added)
      if (!this.list().some(({ name, number }) => name === node.name || number === node.number)) await this.start(node)
  }

  async start(node: PoolNode): Promise<void> {
    const { supervisor } = this.#cluster
    const known = this.#nodes.get(node.name)
    if (known?.running) return
    this.#nodes.set(node.name, { ...node, running: true })
    if (!known && !isKwok(node)) await this.#save()
    await this.onChange()
    if (this.#hasActors(node.name)) await supervisor.restart(actorsOf(node.name))
    else await supervisor.startChild('nodes', this.#specOf(node))
  }

  /** Kills the node's containers, empties its memory and stops its actors. Returns the number of volumes whose power was cut. */
  async stop(name: string, losesUnsynced = false): Promise<number> {
    const node = this.get(name)
    if (!node.running) return 0
    const { supervisor, settings, environment } = this.#cluster
    const volumesCut = settings.runtime === 'sim' ? 0 : await this.#powerOff(`kubelet-${name}`, losesUnsynced)
    if (this.#hasActors(name)) await supervisor.stopChild(actorsOf(name))
    if (settings.runtime === 'sim') await this.#cluster.endContainers(name)
    // A runtime server that cannot be reached is restarting, and loses the node's rules anyway.
    if (settings.runtime === 'oci')
      await sendFaultRequest(networkSocketOf(environment.runtimeSocket), 'nodeDown', { node: name }).catch(() => {})
    this.#nodes.set(name, { ...node, running: false })
    await this.onChange()
    return volumesCut
  }

  async #powerOff(kubelet: string, losesUnsynced: boolean): Promise<number> {
    const { supervisor, context } = this.#cluster
    await (supervisor.incarnation(kubelet)?.ready ?? supervisor.restart(kubelet))
    try {
      return (await context.actor<KubeletProtocol>(kubelet).call('powerOff', { losesUnsynced }, { timeoutMs: 30_000 })).volumesCut
    } catch (error) {
      // The node still counts as running, but this kubelet has given up its pods.
      if (codeOf(error) === 'PowerOffFailed') await supervisor.restart(kubelet)
      throw error
    }
  }

  async remove(name: string): Promise<void> {
    const node = this.get(name)
    await this.stop(name)
    if (this.#hasActors(name)) await this.#cluster.supervisor.removeChild(actorsOf(name))
    const { settings, dataDir } = this.#cluster
    // A later node of this name is another machine.
    if (settings.runtime === 'oci' && !isKwok(node)) await removeTree(ownRootOf(`${dataDir.path}/nodes/${name}`))
    this.#nodes.delete(name)
    if (!isKwok(node)) await this.#save()
    await this.onChange()
  }

  /** Stops or removes every node that does not run in `wanted`. Returns the names of those that still have to be started. */
  async stopOthers(wanted: readonly PoolNode[]): Promise<string[]> {
    const byName = new Map(wanted.map((node) => [node.name, node]))
    for (const { name, number, kubelet } of this.list()) {
      const node = byName.get(name)
      if (node?.number !== number || node.kubelet !== kubelet) await this.remove(name)
      else if (!node.running) await this.stop(name)
    }
    if (wanted.some(({ name }) => !this.#nodes.has(name))) await this.#addMissing(wanted)
    return wanted.filter(({ name, running }) => running && !this.get(name).running).map(({ name }) => name)
  }

  /**
   * Adds the missing nodes as stopped ones. They get their actors and their place in the order back, because both show: the system add-on
   * puts the control plane's pods on the first node that has a kubelet, even a stopped one.
   */
  async #addMissing(wanted: readonly PoolNode[]): Promise<void> {
    const { supervisor } = this.#cluster
    const missing = wanted.filter(({ name }) => !this.#nodes.has(name))
    const all = wanted.map((node) => this.#nodes.get(node.name) ?? { ...node, running: false })
    assert(all.length === this.#nodes.size + missing.length, 'the pool has no node that is not wanted')
    this.#nodes.clear()
    for (const node of all) this.#nodes.set(node.name, node)
    for (const node of missing) supervisor.addStoppedChild('nodes', this.#specOf(node))
    const order = all.map(({ name }) => actorsOf(name))
    supervisor.sortChildren('nodes', order)
    await this.#save()
    await this.onChange()
  }

  /** The nodes of the `nodes` option that are not in the pool. */
  #removed(): string[] {
    const { nodes, components } = this.#cluster.settings
    const isRemoved = ({ name, isSkipped }: NodeSettings, i: number) =>
      components?.hasKubelets === false ? isSkipped : this.#nodes.get(name)?.number !== i + 1
    return nodes.filter(isRemoved).map(({ name }) => name)
  }

  #hasActors(name: string): boolean {
    return this.#cluster.supervisor.names().includes(`kubelet-${name}`)
  }

  #specOf(node: PoolNode): SupervisorSpec {
    return isKwok(node) ? this.#kwokSpecOf(node) : this.#ordinarySpecOf(node)
  }

  /** The node's subtree in the topology of a cluster that had started with it. */
  #ordinarySpecOf({ name, number, kubelet }: PoolNode): SupervisorSpec {
    const { environment, options } = this.#cluster
    const node = { ...this.settingsOf(number), name }
    // Placement depends on how many nodes there are.
    const others = this.list()
      .filter((one) => one.kubelet && one.name !== name)
      .map((one) => ({ ...node, name: one.name }))
    const settings = { ...this.#cluster.settings, nodes: [...this.#cluster.settings.nodes, ...others, node] }
    const tree = withPlacement(topology(settings, environment), settings, options)
    const nodes = tree.children.find((child) => child.type === 'supervisor' && child.name === 'nodes') as SupervisorSpec
    const spec = nodes.children.at(-1) as SupervisorSpec
    const own = kubelet && { ...kubelet, capacity: { ...settings.components?.kubelet.capacity, ...kubelet.capacity } }
    const children = spec.children.map((child) => (child.type === 'worker' ? extendConfig(child, 'kubelet', () => own ?? {}) : child))
    return { ...spec, children }
  }

  /** These nodes come in large numbers, so even the first shares a thread, unless no actor may. */
  #kwokSpecOf(node: PoolNode): SupervisorSpec {
    const { settings, environment, options } = this.#cluster
    const spec = nodeSupervisor(simulatedSettingsOf(node), settings, environment)
    const placed = withPlacement(spec, settings, { ...options, sharedThreads: options.sharedThreads?.length === 0 ? [] : ['*'] })
    return mapWorkers(placed, (child) => extendConfig(child, 'kubelet', () => node.kubelet ?? {}))
  }

  async #save(): Promise<void> {
    const { dataDir, options } = this.#cluster
    const addedNodes = this.list().filter((node) => node.kubelet && !isKwok(node))
    if (options.dataDir) await dataDir.writeState({ ...(await dataDir.readState()), addedNodes, removedNodes: this.#removed() })
  }
}
