/** Builds the supervision tree of a simulated cluster. */

import { minorOf } from '../../base/kubernetes-version.js'
import type { SupervisorSpec } from '../../kernel/supervision/child-spec.js'
import { actorOf } from '../../kubernetes/addons/framework/definition.js'
import { metricsAddon } from '../../kubernetes/addons/metrics/definition.js'
import type { ServedApis } from '../../kubernetes/api/registry.js'
import type { ApiServerSettings } from '../../kubernetes/apiserver/protocol.js'
import { type ComponentSettings, resolveOptions, withComponents } from '../config/options.js'
import { type ClusterEnvironment, replicaNames, topology } from '../threads/topology/topology.js'
import { supervisor, worker } from '../threads/topology/workers.js'
import { leanTree } from './lean.js'
import { defaultNodes, type SimNode } from './nodes.js'
import { withSettings } from './settings.js'
import { shortcutTree } from './shortcuts/tree.js'

export interface TreeOptions {
  /** Replaces the tree that the other options describe. */
  readonly tree?: SupervisorSpec
  /** '1.34' to '1.37'. Default: '1.36'. */
  readonly kubernetesVersion?: string | undefined
  /** @internal Feature gates for every component, and further API versions. */
  readonly apis?: ServedApis
  readonly nodes?: number | readonly SimNode[]
  readonly replicas?: number
  /** Default 1. */
  readonly apiServers?: number
  /** Whether each API server first connects to a different replica. By default, all use the first. */
  readonly spreadsApiServers?: boolean
  /** Whether a new cluster's objects are created as its controllers would leave them. Default: only in a lean cluster. */
  readonly prefills?: boolean
  /** Overrides the settings of the store replicas. */
  readonly store?: Readonly<Record<string, unknown>> | undefined
  /** Overrides the settings of the API server (apiserver/protocol.ts). */
  readonly apiServer?: ApiServerSettings | undefined
  /** @internal Overrides the settings of controllers, by name. */
  readonly controllers?: Readonly<Record<string, object>> | undefined
  /** The settings that upstream's component flags control (config/settings.ts). */
  readonly components?: ComponentSettings | undefined
  /**
   * The part of the cluster to start: all of it (the default), the store and an API server, only the store, or only the scenario's own
   * actors.
   */
  readonly topology?: 'cluster' | 'api' | 'store' | 'none'
  /** Whether a whole cluster has the metrics add-on. */
  readonly hasMetrics?: boolean
  /** See lean.ts. */
  readonly isLean?: boolean
  /** Whether a lean cluster also takes the shortcuts that src/cluster/sim/README.md lists. */
  readonly takesShortcuts?: boolean
}

export function treeOf(options: TreeOptions): SupervisorSpec {
  if (options.tree) return options.tree
  const { nodes: wanted = 3, replicas = 3, apiServers = 1, kubernetesVersion, topology: part = 'cluster', isLean = false } = options
  // A store-only run tests elections, and the fast profile produces more of them.
  const raftProfile = part === 'store' ? 'fast' : 'default'
  const plain = resolveOptions({
    name: 'sim',
    nodes: typeof wanted === 'number' ? wanted : wanted.length,
    replicas,
    runtime: 'sim',
    raftProfile,
    ...(kubernetesVersion ? { kubernetesVersion } : {}),
  })
  const nodes = typeof wanted === 'number' ? defaultNodes(wanted) : wanted
  const named = { ...plain, nodes: plain.nodes.map((node, i) => ({ ...node, name: nodes[i]?.name ?? node.name })) }
  const settings = options.components ? withComponents(named, options.components) : named
  const whole = topology(settings, simulatedEnvironment(apiServers, options.prefills ?? isLean))
  const kubelets = new Map(nodes.map(({ name, ...config }) => [`kubelet-${name}`, config]))
  const pruned = isLean ? leanTree(whole) : whole
  const apiServerOf = (name: string): object | undefined => {
    if (!options.spreadsApiServers) return options.apiServer
    const names = replicaNames(replicas)
    const first = (Number(name.split('-')[1] ?? 1) - 1) % replicas
    return { ...options.apiServer, replicas: [...names.slice(first), ...names.slice(0, first)] }
  }
  const gated = withSettings(pruned, ({ role }) => (role === 'store-replica' ? undefined : options.apis))
  const configured = withSettings(options.takesShortcuts ? shortcutTree(gated) : gated, ({ role, name }) => {
    if (role === 'store-replica') return options.store
    if (role === 'apiserver') return apiServerOf(name)
    return role === 'controller' ? options.controllers?.[name] : kubelets.get(name)
  })
  if (part === 'cluster') return options.hasMetrics ? withMetrics(configured, kubernetesVersion) : configured
  return {
    ...configured,
    children: configured.children.filter((child) => child.type === 'supervisor' && groups[part].includes(child.name)),
  }
}

export function simulatedEnvironment(apiServers: number, prefills: boolean): ClusterEnvironment {
  const morePorts = Array.from({ length: apiServers - 1 }, (_, i) => 6444 + i)
  return { directory: '/sim', pki: noPki, port: 6443, morePorts, runtimeSocket: '', prefills }
}

/** The add-on is dormant until its API is read. */
function withMetrics(tree: SupervisorSpec, kubernetesVersion: string | undefined): SupervisorSpec {
  const actor = actorOf(metricsAddon.name)
  const addonApis = (metricsAddon.apis ?? [])
    .filter(({ since }) => !since || minorOf(since) <= minorOf(kubernetesVersion))
    .map(({ since: _, ...api }) => ({ ...api, actor }))
  const children = [...tree.children, supervisor('addons', [worker(actor, actor, {}, { onDemand: 'dormant' })])]
  return withSettings({ ...tree, children }, ({ role }) => (role === 'apiserver' ? { addonApis } : undefined))
}

/** The top-level supervisors that each part of the cluster needs. */
const groups: Readonly<Record<'api' | 'store' | 'none', readonly string[]>> = { api: ['store', 'api'], store: ['store'], none: [] }

/** The simulator checks no certificates. The service account key only has to be the same for all API servers. */
const noPki = {
  caCertificate: 'simulated',
  caKey: '',
  serverCertificate: '',
  serverKey: '',
  adminCertificate: '',
  adminKey: '',
  serviceAccountKey: 'simulated',
}
