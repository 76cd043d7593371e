/** Applies committed entries to the state machine or the membership, and gives their proposers the results. */

import type { Applied } from './applied.js'
import { applyEntry } from './apply.js'
import type { DurableLog } from './durable-log.js'
import type { Instruments } from './instruments.js'
import type { Leadership } from './leadership.js'
import type { Proposals } from './proposals.js'
import { decodeConfigChange } from './raft/membership.js'
import type { RaftNode } from './raft/node.js'
import type { Entry } from './raft/types.js'
import type { Admissions } from './repair/admissions.js'

interface ApplierParts {
  readonly node: Pick<RaftNode, 'applyConfigChange' | 'status'>
  readonly log: Pick<DurableLog, 'sync'>
  readonly proposals: Pick<Proposals, 'termReached' | 'applied'>
  readonly admissions: Pick<Admissions, 'applied'>
  readonly leadership: Pick<Leadership, 'announce'>
  readonly instruments: Pick<Instruments, 'applied'>
}

/** Returns the function that applies the next entry. */
export function createApplier(applied: Applied, parts: ApplierParts): (entry: Entry) => void {
  const { node, log, proposals, admissions, leadership, instruments } = parts

  function changeMembers(entry: Entry): void {
    applied.members = node.applyConfigChange(decodeConfigChange(entry.data))
    admissions.applied(applied.members)
    // Sync the commit index now instead of with the next entry, so that this membership survives a restart. Otherwise the replica could
    // again need the vote of a member that is gone for good. The entry itself is already durable.
    const { term, vote } = node.status()
    log.sync({ term, vote, commit: entry.index })
    leadership.announce()
  }

  function runCommands(entry: Entry): void {
    const batch = applyEntry(applied.state, entry)
    if (!batch) return
    instruments.applied(batch.outcomes.length)
    proposals.applied(batch)
  }

  return (entry) => {
    if (applied.startsTerm(entry)) proposals.termReached(entry.term)
    if (entry.type === 'config') changeMembers(entry)
    else runCommands(entry)
    applied.advance(entry)
  }
}
