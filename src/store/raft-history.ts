/** Records a replica's changes of role and leader, because an election is over too quickly to be seen by polling. */

import type { RaftDetails, RoleChange } from './protocol.js'
import type { RaftNode } from './raft/node.js'

const changesMax = 16
const entriesMax = 40

export class RaftHistory {
  readonly #changes: RoleChange[] = []

  record(at: number, node: RaftNode): void {
    const { role, term, leader } = node.status()
    if (this.#changes.push({ at, role: role === 'preCandidate' ? 'pre-candidate' : role, term, leader }) > changesMax) this.#changes.shift()
  }

  details(node: RaftNode): RaftDetails {
    const { vote, log } = node.inspect()
    const length = Math.min(entriesMax, log.lastIndex - log.firstIndex + 1)
    const logTerms = Array.from({ length }, (_, i) => log.term(log.lastIndex - length + 1 + i) ?? 0)
    return { vote, logTerms, changes: [...this.#changes] }
  }
}
