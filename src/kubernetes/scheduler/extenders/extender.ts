/** The client of one scheduler extender: the requests and responses of k8s.io/kube-scheduler/extender/v1. */

import { CodedError } from '../../../base/errors.js'
import type { NodeView } from '../../api/scheduling/node-info.js'
import type { PodInfo } from '../../api/scheduling/pod-info.js'
import type { Candidate } from '../framework/candidates.js'
import { type Snapshot, scoreMax } from '../framework/plugin.js'
import { type Status, unresolvable, unschedulable } from '../framework/status.js'

export interface ExtenderConfig {
  readonly urlPrefix: string
  readonly filterVerb?: string
  readonly prioritizeVerb?: string
  readonly preemptVerb?: string
  readonly bindVerb?: string
  readonly weight?: number
  /** In milliseconds. */
  readonly httpTimeout?: number
  /** The extender gets names and UIDs in place of nodes and victims. */
  readonly nodeCacheCapable?: boolean
  /** If not empty, the extender is called only for pods that use one of these. */
  readonly managedResources?: readonly { readonly name: string }[]
  /** Scheduling continues when the extender fails. */
  readonly ignorable?: boolean
  /** Certificates and the key are in PEM. */
  readonly tls?: {
    readonly insecure: boolean
    readonly serverName?: string
    readonly ca?: string
    readonly certificate?: string
    readonly key?: string
  }
}

/** The port to the network: posts `body` as JSON and resolves with the decoded response. Rejects unless the status is 200. */
export type ExtenderTransport = (config: ExtenderConfig, verb: string, body: object) => Promise<unknown>

const extenderScoreMax = 10

export class Extender {
  readonly config: ExtenderConfig
  readonly #transport: ExtenderTransport

  constructor(config: ExtenderConfig, transport: ExtenderTransport) {
    this.config = config
    this.#transport = transport
  }

  isInterested({ pod: { spec } }: PodInfo): boolean {
    const { managedResources = [] } = this.config
    const containers = [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])]
    const used = containers.flatMap(({ resources }) => Object.keys({ ...resources?.requests, ...resources?.limits }))
    return managedResources.length === 0 || managedResources.some(({ name }) => used.includes(name))
  }

  /** The rejected nodes, with the reason for each. */
  async filter(pod: PodInfo, nodes: readonly NodeView[]): Promise<Map<string, Status>> {
    const { filterVerb, nodeCacheCapable, urlPrefix } = this.config
    if (!filterVerb) return new Map()
    const result = await this.#call(filterVerb, this.#nodeArguments(pod, nodes))
    const names = nodeCacheCapable ? field(result, 'NodeNames') : undefined
    const accepted = names
      ? list(names)
      : list(field(field(result, 'Nodes'), 'items')).map((node) => field(field(node, 'metadata'), 'name'))
    const rejected = new Map(nodes.map(({ name }) => [name, unresolvable()]))
    for (const name of new Set(accepted))
      if (!rejected.delete(String(name)))
        fail(`extender "${urlPrefix}" claims a filtered node "${name}" which is not found in the input node list`)
    for (const [key, status] of [
      ['FailedNodes', unschedulable],
      ['FailedAndUnresolvableNodes', unresolvable],
    ] as const)
      for (const [name, reason] of Object.entries(field(result, key) ?? {}))
        if (rejected.has(name)) rejected.set(name, status(String(reason)))
    return rejected
  }

  /** Weighted scores by node, on the scale of the plugins. */
  async prioritize(pod: PodInfo, nodes: readonly NodeView[]): Promise<Map<string, number>> {
    const { prioritizeVerb, weight = 1 } = this.config
    const priorities = prioritizeVerb ? list(await this.#call(prioritizeVerb, this.#nodeArguments(pod, nodes))) : []
    return new Map(
      priorities.map((one) => [String(field(one, 'Host')), (integer(field(one, 'Score')) * weight * scoreMax) / extenderScoreMax]),
    )
  }

  /** The candidates that the extender accepts, with the victims that it chose. */
  async preempt({ pod }: PodInfo, candidates: readonly Candidate[], snapshot: () => Snapshot): Promise<readonly Candidate[]> {
    const { preemptVerb, nodeCacheCapable, urlPrefix } = this.config
    if (!preemptVerb) return candidates
    const encode = (victim: PodInfo) => (nodeCacheCapable ? { UID: victim.uid } : victim.pod)
    const byNode = Object.fromEntries(
      candidates.map((one) => [one.node, { Pods: one.victims.map(encode), NumPDBViolations: one.violations }]),
    )
    const result = await this.#call(preemptVerb, { Pod: pod, [nodeCacheCapable ? 'NodeNameToMetaVictims' : 'NodeNameToVictims']: byNode })
    return Object.entries(field(result, 'NodeNameToMetaVictims') ?? {}).map(([node, chosen]) => {
      const find = (uid: string) =>
        snapshot().get(node)?.pods.get(uid) ?? fail(`extender "${urlPrefix}" chose victim ${uid}, which is not on node ${node}`)
      const victims = list(field(chosen, 'Pods')).map((one) => find(String(field(one, 'UID'))))
      if (victims.length === 0) fail(`expected at least one victim pod on node "${node}"`)
      return { node, victims: victims.sort((a, b) => b.priority - a.priority), violations: integer(field(chosen, 'NumPDBViolations')) }
    })
  }

  async bind({ name, namespace, uid }: PodInfo, node: string): Promise<void> {
    await this.#call(this.config.bindVerb ?? '', { PodName: name, PodNamespace: namespace, PodUID: uid, Node: node })
  }

  #nodeArguments({ pod }: PodInfo, nodes: readonly NodeView[]): object {
    return this.config.nodeCacheCapable
      ? { Pod: pod, Nodes: null, NodeNames: nodes.map(({ name }) => name) }
      : { Pod: pod, Nodes: { metadata: {}, items: nodes.map(({ node }) => node) }, NodeNames: null }
  }

  async #call(verb: string, body: object): Promise<unknown> {
    const result = await this.#transport(this.config, verb, body)
    const error = field(result, 'Error')
    return error ? fail(String(error)) : result
  }
}

/** Go matches JSON field names in any case, and extenders rely on it. */
function field(value: unknown, name: string): unknown {
  if (typeof value !== 'object' || value === null) return undefined
  return Object.entries(value).find(([key]) => key.toLowerCase() === name.toLowerCase())?.[1]
}

function list(value: unknown): readonly unknown[] {
  if (value === undefined || value === null) return []
  return Array.isArray(value) ? value : fail(`invalid extender response: expected a list, got ${typeof value}`)
}

function integer(value: unknown): number {
  return Number.isSafeInteger(value ?? 0) ? Number(value ?? 0) : fail('invalid extender response: expected an integer')
}

function fail(message: string): never {
  throw new CodedError('ExtenderFailed', message)
}
