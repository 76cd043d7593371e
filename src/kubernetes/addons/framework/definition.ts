/** What the cluster knows of an add-on. A definition is loaded on the main thread, so it must not import the add-on's behaviour. */

import type { KubernetesVersion } from '../../../base/kubernetes-version.js'
import type { PodRoute } from '../../../base/pod-route.js'
import type { PolicyRule } from '../../api/types/rbac-v1.js'
import type { AddonApi } from '../../apiserver/aggregation/protocol.js'
import type { Client } from '../../client/client.js'
import type { Election } from '../../client/leadership.js'
import type { ApiObject, ResourceType } from '../../client/resources.js'
import type { Trigger } from '../../controllers/framework/activation/trigger.js'

export interface AddonDefinition {
  /** The name in `--addons`. The actor is `<name>-addon`, with the role `addon` and the entry actors/<name>-addon.ts. */
  readonly name: string
  /** Objects that start the actor. It goes dormant when none holds it and its `idle` call returns true. */
  readonly triggers: readonly Trigger[]
  /** Returns the triggers that a controller or another add-on has while this one is enabled. */
  adjustTriggers?(actor: string, triggers: readonly Trigger[]): readonly Trigger[]
  /** Permissions beyond reading, which every add-on has. */
  readonly rules: readonly PolicyRule[]
  /** Cluster-scoped objects, created at start if absent, and deleted when the cluster starts without the add-on. */
  readonly objects?: readonly AddonObject[]
  /** The API group-versions that the actor serves, each from the release `since` on. A request for one starts the actor. */
  readonly apis?: readonly (Omit<AddonApi, 'actor'> & { readonly since?: KubernetesVersion })[]
  readonly options?: Readonly<Record<string, AddonOption>>
  /** The actor's configuration, as plain data. */
  config(environment: AddonEnvironment): unknown
  /** Creates the objects that depend on the cluster. It is called at each start, and retried if it fails. */
  install?(client: Client, environment: ClusterFacts): Promise<void>
  /** Removes finalizers and status from users' objects when the cluster starts without the add-on. It is retried if it fails. */
  uninstall?(client: Client): Promise<void>
}

export interface AddonObject {
  readonly resource: ResourceType
  readonly object: ApiObject & Readonly<Record<string, unknown>>
}

export interface AddonOption {
  /** Completes "it must be ...". */
  readonly expected: string
  /** Returns undefined for an invalid value. */
  parse(text: string): unknown
}

/** The cluster's settings, which every add-on receives. */
export interface ClusterFacts {
  /** False on the sim runtime, where pods do not listen. */
  readonly hasTraffic: boolean
  /** Whether the nodes are on other hosts. */
  readonly spansHosts: boolean
  /** How to reach pods. Undefined where their addresses can be dialled directly. */
  readonly podRoute: PodRoute | undefined
  /** The `election` field of the actor's configuration, for a Lease of this name. Empty when leader election is off. */
  electionOf(lease: string): { readonly election?: Election }
  /** The addresses and components that the system add-on shows. */
  readonly system: SystemConfig
}

interface AddonEnvironment extends ClusterFacts {
  /** The add-on's own folder in the data directory. It may not exist yet. */
  readonly directory: string
  /** The parsed values of the options that were given. */
  readonly options: Readonly<Record<string, unknown>>
}

export interface SystemConfig {
  /** The nodes that the options label as control-plane nodes. */
  readonly controlPlaneNodes: readonly string[]
  /** The first node whose kubelet is in this process. */
  readonly firstNode?: string | undefined
  /** Absent if the cluster has no DNS actor. */
  readonly dnsIp?: string | undefined
  readonly hasProxies: boolean
  /** By name, the replicas that have an address of their own. The others have their node's. */
  readonly replicaIps: Readonly<Record<string, string>>
  readonly serviceCidr: string
  /** Absent if nodes get no pod ranges. */
  readonly podCidr?: string | undefined
  /** True on a host that shares an external etcd and has no nodes. It writes nothing, or it would delete the pods of the host with the nodes. */
  readonly isPassive: boolean
}

export const addonLabel = 'troupe.dev/addon'

export const actorOf = (addon: string): `${string}-addon` => `${addon}-addon`
