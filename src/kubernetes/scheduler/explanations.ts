/** Keeps a summary of each pod's last scheduling attempt. It reuses the cycle's results, and its size does not grow with the nodes. */
import type { Decision, Evidence } from './cycle.js'
import { messageOfStatus } from './framework/status.js'
import type { Explanation, Rejection, ScoreTable } from './protocol.js'

const podsMax = 10_000
const nodesMax = 3
const reasonsMax = 16
const textMax = 1024
const none: readonly never[] = []

export class Explanations {
  readonly #byUid = new Map<string, Explanation>()

  record(uid: string, attempts: number, at: number, decision: Decision): void {
    const evidence = decision.type === 'failed' ? undefined : decision.evidence
    const node = decision.type === 'node' ? decision.node : undefined
    this.#byUid.delete(uid)
    this.#byUid.set(uid, {
      at,
      attempts,
      node,
      message: decision.type === 'node' ? undefined : decision.message.slice(0, textMax),
      filters: evidence ? filtersOf(evidence) : none,
      rejections: evidence ? rejectionsOf(evidence) : lateRejections(decision),
      feasible: evidence?.feasible.length ?? 0,
      scoring: evidence && scoreTable(evidence, node),
    })
    if (this.#byUid.size <= podsMax) return
    // In batches, because finding a Map's first key takes longer with each deletion.
    for (const oldest of [...this.#byUid.keys()].slice(0, podsMax / 10)) this.#byUid.delete(oldest)
  }

  get(uid: string): Explanation | undefined {
    return this.#byUid.get(uid)
  }
}

function filtersOf({ framework, state, diagnosis }: Evidence): readonly string[] {
  return diagnosis.preFilterMessage ? none : framework.filterNames().filter((name) => !state.skippedFilters.has(name))
}

function rejectionsOf({ diagnosis }: Evidence): readonly Rejection[] {
  const groups: { plugin: string; reason: string; count: number; examples: string[] }[] = []
  const { excluded, absent } = diagnosis
  if (excluded?.count) groups.push({ ...excluded, reason: messageOfStatus(absent).slice(0, textMax), examples: [] })
  const find = (plugin: string, reason: string) => groups.find((one) => one.plugin === plugin && one.reason === reason)
  for (const [node, status] of diagnosis.rejected) {
    const { plugin = 'Extenders' } = status
    let reason = messageOfStatus(status).slice(0, textMax)
    if (groups.length >= reasonsMax && !find(plugin, reason)) reason = 'other reasons'
    const group = find(plugin, reason)
    if (!group) groups.push({ plugin, reason, count: 1, examples: [node] })
    else if (group.count++ < nodesMax) group.examples.push(node)
  }
  return groups.length > 0 ? groups : none
}

/** A Reserve, Permit or PreBind plugin can reject the node that the cycle chose. */
function lateRejections(decision: Decision): readonly Rejection[] {
  const status = decision.type === 'unschedulable' ? decision.lateStatus : undefined
  return status?.plugin ? [{ plugin: status.plugin, reason: messageOfStatus(status).slice(0, textMax), count: 1, examples: none }] : none
}

function scoreTable({ feasible, scoring }: Evidence, chosen: string | undefined): ScoreTable | undefined {
  if (!scoring) return undefined
  const { totals, byPlugin } = scoring
  const best = [feasible.findIndex(({ name }) => name === chosen)]
  while (best.length < Math.min(nodesMax, feasible.length)) {
    let next = 0
    let highest = Number.NEGATIVE_INFINITY
    for (let i = 0; i < totals.length; i++) if ((totals[i] ?? 0) > highest && !best.includes(i)) [next, highest] = [i, totals[i] ?? 0]
    best.push(next)
  }
  const weighted: number[] = []
  for (const { scores, weight } of byPlugin) for (const i of best) weighted.push((scores[i]?.score ?? 0) * weight)
  return { nodes: best.map((i) => feasible[i]?.name ?? ''), plugins: byPlugin.map(({ plugin }) => plugin), scores: weighted }
}
