/**
 * Runs a profile's plugins at each extension point (framework/runtime/framework.go). It implements the rules that apply to all plugins:
 * skipping, which status ends an extension point, score weights, and counting nominated pods.
 */

import { assert, InvariantError } from '../../../base/assert.js'
import { pushAll } from '../../../base/lists.js'
import type { NodeInfo, NodeView } from '../../api/scheduling/node-info.js'
import type { PodInfo } from '../../api/scheduling/pod-info.js'
import type { CycleState } from './cycle-state.js'
import type { ClusterEvent } from './events.js'
import {
  type EventRegistration,
  type GeneratedPlacements,
  type GroupAssignments,
  type GroupView,
  type Handle,
  type NodeScore,
  type NodeStatuses,
  type Plugin,
  type PluginFactory,
  type PostFilterResult,
  type Queued,
  type Snapshot,
  scoreMax,
} from './plugin.js'
import { failed, isRejected, messageOfStatus, type Status, success, unresolvable, unschedulable } from './status.js'
import { createWaitingPods } from './waiting-pods.js'

/** The part of the Handle that all profiles share. */
export type Services = Omit<Handle, 'schedulerName' | 'filterWithNominated' | 'addPod' | 'removePod' | 'waitingPod'>

export interface PluginChoice {
  readonly factory: PluginFactory
  /** Multiplies the plugin's scores. Defaults to 1. */
  readonly weight?: number
}

export interface PreFilterOutcome {
  readonly status: Status
  /** The only nodes that can fit. Defaults to all. */
  readonly nodes?: ReadonlySet<string>
  /** The plugins that restricted the nodes. */
  readonly narrowedBy: readonly string[]
}

/** Scores in the order of the nodes. */
export interface Scoring {
  readonly totals: readonly number[]
  readonly byPlugin: readonly { readonly plugin: string; readonly weight: number; readonly scores: readonly NodeScore[] }[]
}

type With<K extends keyof Plugin> = Plugin & Required<Pick<Plugin, K>>

export class Framework {
  readonly schedulerName: string
  readonly handle: Handle
  readonly #plugins: readonly Plugin[]
  readonly #weights = new Map<string, number>()
  readonly #sort: With<'before'>
  readonly #preFilters: readonly With<'preFilter'>[]
  readonly #filters: readonly With<'filter'>[]
  readonly #preScores: readonly With<'preScore'>[]
  readonly #scores: readonly With<'score'>[]
  readonly #services: Services
  readonly #waiting
  /** One event is offered to every waiting pod in turn, and one cycle filters every node in turn, so the last lookup is kept. */
  #lastEvent: { readonly event: ClusterEvent; readonly byPlugin: ReadonlyMap<string, readonly EventRegistration[]> } | undefined
  #lastCycle: { readonly state: CycleState; readonly filters: readonly With<'filter'>[] } | undefined

  constructor(schedulerName: string, choices: readonly PluginChoice[], services: Services) {
    this.schedulerName = schedulerName
    this.#services = services
    this.#waiting = createWaitingPods(services.clock)
    this.handle = {
      ...services,
      schedulerName,
      filterWithNominated: (state, pod, node) => this.filterWithNominated(state, pod, node),
      addPod: (state, pod, other, node) => this.#addPod(state, pod, other, node),
      removePod: (state, pod, other, node) => this.#removePod(state, pod, other, node),
      waitingPod: (uid) => this.#waiting.get(uid),
    }
    this.#plugins = choices.map(({ factory, weight = 1 }) => {
      const plugin = factory(this.handle)
      assert(!this.#weights.has(plugin.name), `plugin ${plugin.name} is in profile ${schedulerName} once`)
      this.#weights.set(plugin.name, weight)
      return plugin
    })
    const sorts = this.#having('before')
    assert(sorts.length === 1 && sorts[0], `profile ${schedulerName} has one QueueSort plugin`)
    this.#sort = sorts[0]
    this.#preFilters = this.#having('preFilter')
    this.#filters = this.#having('filter')
    this.#preScores = this.#having('preScore')
    this.#scores = this.#having('score')
  }

  #having<K extends keyof Plugin>(point: K): With<K>[] {
    return this.#plugins.filter((plugin): plugin is With<K> => plugin[point] !== undefined)
  }

  before(a: Queued, b: Queued): boolean {
    return this.#sort.before(a, b)
  }

  /** Returns the names of the Filter plugins. */
  filterNames(): readonly string[] {
    return this.#filters.map(({ name }) => name)
  }

  /** Returns the registrations of `plugin` that match the event. */
  registrations(plugin: string, event: ClusterEvent): readonly EventRegistration[] {
    if (event.type === 'Wildcard') return []
    if (this.#lastEvent?.event !== event) {
      const applies = ({ type, actions }: EventRegistration) => type === event.type && actions.includes(event.action)
      this.#lastEvent = { event, byPlugin: new Map(this.#plugins.map(({ name, events = [] }) => [name, events.filter(applies)])) }
    }
    return this.#lastEvent.byPlugin.get(plugin) ?? []
  }

  preEnqueue(pod: PodInfo): Status {
    for (const plugin of this.#plugins) {
      const status = plugin.preEnqueue?.(pod) ?? success
      if (status.code !== 'Success') return { ...status, plugin: plugin.name }
    }
    return success
  }

  preFilter(state: CycleState, pod: PodInfo, snapshot: Snapshot): PreFilterOutcome {
    let nodes: ReadonlySet<string> | undefined
    let rejection: Status | undefined
    const narrowedBy: string[] = []
    for (const plugin of this.#preFilters) {
      const { status, nodes: only } = plugin.preFilter(state, pod, snapshot)
      if (status.code === 'Skip') {
        state.skippedFilters.add(plugin.name)
        continue
      }
      if (status.code === 'UnschedulableAndUnresolvable' || status.code === 'Error')
        return { status: { ...status, plugin: plugin.name }, narrowedBy }
      if (isRejected(status)) rejection ??= { ...status, plugin: plugin.name }
      if (!only) continue
      narrowedBy.push(plugin.name)
      const before: ReadonlySet<string> | undefined = nodes
      nodes = before ? new Set([...only].filter((name) => before.has(name))) : only
      if (nodes.size > 0) continue
      narrowedBy.sort()
      const text = narrowedBy.length === 1 ? `plugin ${narrowedBy[0]}` : `plugin(s) [${narrowedBy.join(' ')}] simultaneously`
      return { status: unresolvable(`node(s) didn't satisfy ${text}`), narrowedBy }
    }
    return { status: rejection ?? success, narrowedBy: narrowedBy.sort(), ...(nodes ? { nodes } : {}) }
  }

  /** Returns the first rejection or error, or success. */
  filter(state: CycleState, pod: PodInfo, node: NodeView): Status {
    if (this.#lastCycle?.state !== state)
      this.#lastCycle = { state, filters: this.#filters.filter(({ name }) => !state.skippedFilters.has(name)) }
    for (const plugin of this.#lastCycle.filters) {
      const status = plugin.filter(state, pod, node)
      if (status.code !== 'Success')
        return isRejected(status)
          ? { ...status, plugin: plugin.name }
          : failed(`running "${plugin.name}" filter plugin: ${messageOfStatus(status)}`)
    }
    return success
  }

  /**
   * Runs the filters as if the nominated pods of equal or higher priority were on the node. The pod must also fit without them, because
   * they may never be bound there.
   */
  filterWithNominated(state: CycleState, pod: PodInfo, node: NodeInfo): Status {
    const nominated = this.#services.nominated(node.name)
    if (nominated.length === 0) return this.filter(state, pod, node)
    const coming = nominated.filter((one) => one.uid !== pod.uid && one.priority >= pod.priority && !node.pods.has(one.uid))
    if (coming.length === 0) return this.filter(state, pod, node)
    const nodeWithNominated = node.clone()
    const stateWithNominated = state.clone()
    for (const one of coming) {
      nodeWithNominated.add(one)
      this.#addPod(stateWithNominated, pod, one, nodeWithNominated)
    }
    const status = this.filter(stateWithNominated, pod, nodeWithNominated)
    return status.code === 'Success' ? this.filter(state, pod, node) : status
  }

  #addPod(state: CycleState, pod: PodInfo, other: PodInfo, node: NodeView): void {
    for (const plugin of this.#preFilters) if (!state.skippedFilters.has(plugin.name)) plugin.addPod?.(state, pod, other, node)
  }

  #removePod(state: CycleState, pod: PodInfo, other: PodInfo, node: NodeView): void {
    for (const plugin of this.#preFilters) if (!state.skippedFilters.has(plugin.name)) plugin.removePod?.(state, pod, other, node)
  }

  /** Returns the result of the first plugin that succeeds, fails or reports the pod as unresolvable. Otherwise it merges their reasons. */
  postFilter(state: CycleState, pod: PodInfo, statuses: NodeStatuses): PostFilterResult {
    const reasons: string[] = []
    let result: PostFilterResult | undefined
    for (const plugin of this.#plugins) {
      const one = plugin.postFilter?.(state, pod, statuses)
      if (!one) continue
      if (!isRejected(one.status) || one.status.code === 'UnschedulableAndUnresolvable') return one
      pushAll(reasons, one.status.reasons)
      if (one.nominatedNode !== undefined) result ??= one
    }
    return { ...result, status: { code: 'Unschedulable', reasons } }
  }

  /** Runs PreScore and Score, and sums the weighted scores of each node. Any status but success is a plugin error. */
  score(state: CycleState, pod: PodInfo, nodes: readonly NodeView[]): Scoring & { readonly status: Status } {
    for (const plugin of this.#preScores) {
      const status = plugin.preScore(state, pod, nodes)
      if (status.code === 'Skip') state.skippedScores.add(plugin.name)
      else if (status.code !== 'Success') return { status: { ...status, plugin: plugin.name }, totals: [], byPlugin: [] }
    }
    const totals = nodes.map(() => 0)
    const byPlugin = []
    for (const plugin of this.#scores) {
      if (state.skippedScores.has(plugin.name)) continue
      const scores: NodeScore[] = nodes.map((node) => ({ name: node.name, score: plugin.score(state, pod, node) }))
      plugin.normalizeScores?.(state, pod, scores)
      const weight = this.#weights.get(plugin.name) ?? 1
      byPlugin.push({ plugin: plugin.name, weight, scores })
      for (let i = 0; i < scores.length; i++) {
        const { name, score } = scores[i] as NodeScore
        if (!(score >= 0 && score <= scoreMax))
          throw new InvariantError(`plugin ${plugin.name} scores ${name} from 0 to ${scoreMax}, not ${score}`)
        totals[i] = (totals[i] ?? 0) + score * weight
      }
    }
    return { status: success, totals, byPlugin }
  }

  generatePlacements(group: GroupView, nodes: readonly NodeInfo[]): GeneratedPlacements {
    const [plugin] = this.#having('generatePlacements')
    if (!plugin) return { status: success, placements: [nodes] }
    const { status, placements } = plugin.generatePlacements(group, nodes)
    return { status: { ...status, plugin: plugin.name }, placements }
  }

  /** Returns the sums of the weighted scores, in the order of the placements. */
  scorePlacements(group: GroupView, candidates: readonly GroupAssignments[]): readonly number[] {
    const totals = candidates.map(() => 0)
    for (const plugin of this.#having('scorePlacement')) {
      const raw = candidates.map((one) => plugin.scorePlacement(group, one))
      const weight = this.#weights.get(plugin.name) ?? 1
      for (const [i, score] of (plugin.normalizePlacementScores?.(raw) ?? raw).entries()) totals[i] = (totals[i] ?? 0) + score * weight
    }
    return totals
  }

  async podGroupPostFilter(group: GroupView, pods: readonly PodInfo[], fits: () => Status): Promise<Status> {
    const [plugin] = this.#having('podGroupPostFilter')
    if (plugin) return plugin.podGroupPostFilter(group, pods, fits)
    return unschedulable('default preemption plugin is not registered, workload aware preemption is disabled')
  }

  reserve(state: CycleState, pod: PodInfo, node: string): Status {
    for (const plugin of this.#plugins) {
      const status = plugin.reserve?.(state, pod, node) ?? success
      if (status.code !== 'Success') return { ...status, plugin: plugin.name }
    }
    return success
  }

  unreserve(state: CycleState, pod: PodInfo, node: string): void {
    for (const plugin of [...this.#plugins].reverse()) plugin.unreserve?.(state, pod, node)
  }

  /** Returns 'Wait' if a plugin holds the pod. permitted() then resolves with the outcome. */
  permit(state: CycleState, pod: PodInfo, node: string): Status {
    const timeouts = new Map<string, number>()
    for (const plugin of this.#plugins) {
      const permit = plugin.permit?.(state, pod, node)
      if (!permit || permit.status.code === 'Success') continue
      if (permit.status.code !== 'Wait') return { ...permit.status, plugin: plugin.name }
      timeouts.set(plugin.name, permit.timeoutMs ?? 0)
    }
    if (timeouts.size === 0) return success
    this.#waiting.add(pod, node, timeouts)
    return { code: 'Wait', reasons: [] }
  }

  permitted(uid: string): Promise<Status> {
    return this.#waiting.settled(uid)
  }

  waitingPod(uid: string) {
    return this.#waiting.get(uid)
  }

  async preBind(state: CycleState, pod: PodInfo, node: string): Promise<Status> {
    for (const plugin of this.#having('preBind')) {
      const status = await plugin.preBind(state, pod, node)
      if (status.code !== 'Success') return { ...status, plugin: plugin.name }
    }
    return success
  }

  async bind(state: CycleState, pod: PodInfo, node: string): Promise<Status> {
    for (const plugin of this.#having('bind')) {
      const status = await plugin.bind(state, pod, node)
      if (status.code !== 'Skip') return { ...status, plugin: plugin.name }
    }
    return failed(`Cannot bind pod ${pod.key}: no plugin of profile "${this.schedulerName}" binds it`)
  }

  postBind(state: CycleState, pod: PodInfo, node: string): void {
    for (const plugin of this.#plugins) plugin.postBind?.(state, pod, node)
  }
}
