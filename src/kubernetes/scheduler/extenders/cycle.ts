/**
 * A scheduling cycle with extenders. The cache changes while an HTTP call is in flight, and plugins assume that it does not. So the
 * extenders are called first, with the nodes that are feasible now, and an ordinary synchronous cycle then runs with their results.
 */

import { rethrowInvariant } from '../../../base/assert.js'
import { messageOf } from '../../../base/errors.js'
import type { NodeView } from '../../api/scheduling/node-info.js'
import type { PodInfo } from '../../api/scheduling/pod-info.js'
import type { Decision, Search } from '../cycle.js'
import type { Candidate } from '../framework/candidates.js'
import type { Handle, Plugin } from '../framework/plugin.js'
import { type Status, skip, success, unresolvable } from '../framework/status.js'
import type { Extender } from './extender.js'

const pluginName = 'Extender'

export interface ExtendedCycle {
  readonly handle: Pick<Handle, 'log' | 'snapshot'>
  /** The extenders that are interested in the pod. */
  readonly extenders: readonly Extender[]
  readonly pod: PodInfo
  readonly feasible: readonly NodeView[]
  readonly decide: (search: Search) => Decision
}

/** Calls the extenders. The result makes the decision; the caller runs it and reserves the node in one turn. */
export async function callExtenders(cycle: ExtendedCycle): Promise<() => Decision> {
  try {
    const { nodes, statuses } = await filter(cycle)
    const search: Search = {
      extraFilter: (node) => ({ ...(statuses.get(node) ?? unresolvable()), plugin: pluginName }),
      extraScores: await prioritize(cycle, nodes),
    }
    if (!cycle.extenders.some(({ config }) => config.preemptVerb)) return () => cycle.decide(search)
    const candidates = nodes.length === 0 ? await reviewPreemption(cycle, search) : []
    return () => cycle.decide({ ...search, reviewCandidates: () => candidates })
  } catch (error) {
    rethrowInvariant(error)
    return () => ({ type: 'failed', message: messageOf(error) })
  }
}

async function filter(cycle: ExtendedCycle): Promise<{ nodes: readonly NodeView[]; statuses: Map<string, Status> }> {
  let nodes = cycle.feasible
  const statuses = new Map(nodes.map(({ name }) => [name, success]))
  for (const extender of cycle.extenders) {
    if (nodes.length === 0) break
    const rejected = await extender.filter(cycle.pod, nodes).catch(onFailure(cycle, extender))
    for (const [name, status] of rejected ?? []) statuses.set(name, status)
    nodes = nodes.filter(({ name }) => !rejected?.has(name))
  }
  return { nodes, statuses }
}

/** A failure to score never fails the cycle. */
async function prioritize(cycle: ExtendedCycle, nodes: readonly NodeView[]): Promise<Map<string, number>> {
  const totals = new Map<string, number>()
  if (nodes.length < 2) return totals
  const results = await Promise.all(cycle.extenders.map((one) => one.prioritize(cycle.pod, nodes).catch(onFailure(cycle, one, true))))
  for (const scores of results) for (const [name, score] of scores ?? []) totals.set(name, (totals.get(name) ?? 0) + score)
  return totals
}

/** Collects the preemption candidates in a cycle that evicts nothing, and passes them through the extenders. */
async function reviewPreemption(cycle: ExtendedCycle, search: Search): Promise<readonly Candidate[]> {
  let candidates: readonly Candidate[] = []
  cycle.decide({
    ...search,
    reviewCandidates(found) {
      candidates = found
      return []
    },
  })
  for (const extender of cycle.extenders)
    if (candidates.length > 0)
      candidates = (await extender.preempt(cycle.pod, candidates, cycle.handle.snapshot).catch(onFailure(cycle, extender))) ?? candidates
  return candidates
}

function onFailure({ handle }: ExtendedCycle, { config }: Extender, ignorable = config.ignorable): (error: unknown) => undefined {
  return (error) => {
    rethrowInvariant(error)
    if (!ignorable) throw error
    handle.log.warn('skipping a failed extender', { extender: config.urlPrefix, error: messageOf(error) })
  }
}

/** Binds through an extender, and requeues the pods that an extender rejected. Its reasons are unknown, so no event has a hint. */
export function extenderPlugin(extenders: readonly Extender[]): Plugin {
  return {
    name: pluginName,
    events: [
      { type: 'Node', actions: ['Add', 'UpdateAllocatable', 'UpdateLabel', 'UpdateTaint', 'UpdateCondition', 'UpdateAnnotation'] },
      { type: 'AssignedPod', actions: ['Add', 'Delete', 'UpdateLabel', 'UpdateScaleDown'] },
      { type: 'UnscheduledPod', actions: ['UpdateLabel', 'UpdateScaleDown', 'UpdateToleration'] },
      { type: 'PersistentVolume', actions: ['Add', 'Update', 'Delete'] },
      { type: 'PersistentVolumeClaim', actions: ['Add', 'Update', 'Delete'] },
    ],
    async bind(_state, pod, node) {
      const binder = extenders.find((one) => one.config.bindVerb && one.isInterested(pod))
      await binder?.bind(pod, node)
      return binder ? success : skip
    },
  }
}
