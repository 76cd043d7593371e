/**
 * Ids of Raft's members. A replica has a place among the replicas for as long as the cluster lives (1, 2, 3: `id` in its
 * settings); the member that stands there is another one each time its disk was lost, so that no id is ever given to two
 * disks. Members of the first day have their place as their id; later ones carry the index of the log at which they were
 * taken in, which no other member can have: so the place can be told from the id, and nobody keeps a list.
 */
import { assert } from '../../base/assert.js'
import { memberIds } from '../../raft/membership.js'
import type { ConfState } from '../../raft/types.js'

/** Ids between those of the same place. */
const places = 1024

/** Starts of one member that are told apart. */
const startsMax = 65_536

/** The member that stands at `place` from the log's `index` on; 0 for one of the first day. */
export function memberId(place: number, index: number): number {
  assert(Number.isInteger(place) && place >= 1 && place < places, `${place} is a valid replica slot`)
  return index * places + place
}

/** Where a member stands. */
export function placeOf(member: number): number {
  return member % places
}

/** Who stands at a place, the newest where there are two; undefined when nobody does. */
export function memberAt(members: ConfState, place: number): number | undefined {
  return memberIds(members).findLast((id) => placeOf(id) === place)
}

/** Whether a member is there from the cluster's first day. */
export function isFounder(member: number): boolean {
  return member < places
}

/** A number for the nth start of a member that is larger than that of every earlier start at its place. */
export function lifeOf(member: number, starts: number): number {
  return Math.floor(member / places) * startsMax + Math.min(starts, startsMax - 1)
}
