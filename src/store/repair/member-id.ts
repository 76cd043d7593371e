/**
 * Raft member ids. Each replica has a fixed ordinal (1, 2, 3: `id` in its settings). It becomes a new member whenever it loses its disk, so
 * no member id is ever used with two disks. A founding member's id is its ordinal. A later member's id also encodes the log index of its
 * admission, which makes it unique. The ordinal can be computed from any id, so no table is needed.
 */
import { assert } from '../../base/assert.js'
import { memberIds } from '../raft/membership.js'
import type { ConfState } from '../raft/types.js'

/** The distance between ids with the same ordinal. */
const ordinalsMax = 1024

/** Returns the id of the member admitted at log `index` for a replica. Index 0 gives the founding member. */
export function memberId(ordinal: number, index: number): number {
  assert(Number.isInteger(ordinal) && ordinal >= 1 && ordinal < ordinalsMax, `${ordinal} is a valid replica ordinal`)
  return index * ordinalsMax + ordinal
}

/** Returns the ordinal of the replica that hosts a member. */
export function ordinalOf(member: number): number {
  return member % ordinalsMax
}

/** Returns the member that a replica hosts, if any. If there are two, returns the newer. */
export function memberAt(members: ConfState, ordinal: number): number | undefined {
  return memberIds(members).findLast((id) => ordinalOf(id) === ordinal)
}

/** Whether a member belongs to the cluster's initial configuration. */
export function isFounder(member: number): boolean {
  return member < ordinalsMax
}
