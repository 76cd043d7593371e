/** Collects the reason why each node rejected a pod, and formats the summary that users see (framework/types.go FitError). */

import type { NodeView } from '../../api/scheduling/node-info.js'
import type { NodeStatuses, Snapshot } from './plugin.js'
import { type Status, unresolvable } from './status.js'

export class Diagnosis implements NodeStatuses {
  readonly #snapshot: Pick<Snapshot, 'nodes'>
  readonly #statuses = new Map<string, Status>()
  /** The plugins that rejected a node. Their events can requeue the pod. */
  readonly rejectors = new Set<string>()
  /** The plugins in `rejectors` that returned Pending. */
  readonly pending = new Set<string>()
  /** The status of nodes that were not filtered. */
  absent: Status = unresolvable()
  /** The nodes that PreFilter ruled out. */
  excluded: { readonly plugin: string; readonly count: number } | undefined
  preFilterMessage = ''
  postFilterMessage = ''

  constructor(snapshot: Pick<Snapshot, 'nodes'>) {
    this.#snapshot = snapshot
  }

  set(node: string, status: Status): void {
    this.#statuses.set(node, status)
    this.addRejector(status)
  }

  addRejector({ plugin, code }: Status): void {
    if (plugin === undefined) return
    this.rejectors.add(plugin)
    if (code === 'Pending') this.pending.add(plugin)
  }

  get rejected(): ReadonlyMap<string, Status> {
    return this.#statuses
  }

  get size(): number {
    return this.#statuses.size
  }

  get(node: string): Status {
    return this.#statuses.get(node) ?? this.absent
  }

  withCode(code: Status['code']): NodeView[] {
    return this.#snapshot.nodes.filter(({ name }) => this.get(name).code === code)
  }

  /** "0/3 nodes are available: 1 Insufficient cpu, 2 node(s) were unschedulable. preemption: ..." */
  message(): string {
    const total = this.#snapshot.nodes.length
    let text = `0/${total} nodes are available:`
    if (this.preFilterMessage !== '') text += ` ${this.preFilterMessage}.`
    else {
      const counts = new Map<string, number>()
      const count = (reason: string, nodes: number) => counts.set(reason, (counts.get(reason) ?? 0) + nodes)
      for (const { reasons } of this.#statuses.values()) for (const reason of reasons) count(reason, 1)
      if (this.#statuses.size < total) for (const reason of this.absent.reasons) count(reason, total - this.#statuses.size)
      const lines = [...counts].map(([reason, nodes]) => `${nodes} ${reason}`).sort()
      if (lines.length > 0) text += ` ${lines.join(', ')}.`
    }
    return this.postFilterMessage === '' ? text : `${text} ${this.postFilterMessage}`
  }
}
