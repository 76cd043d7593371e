/**
 * Gives scenarios direct access to the store's Raft members, bypassing actor messages. A scenario can observe each member's state after
 * every round, in order, and propose membership changes.
 */
import { assert } from '../../base/assert.js'
import type { StorePorts } from '../../store/actor.js'
import type { WatchItem } from '../../store/protocol.js'

type RaftProbe = NonNullable<StorePorts['probe']>
export type RaftView = Parameters<RaftProbe['observe']>[0]
export type MemberChange = Parameters<Parameters<RaftProbe['opened']>[1]>[0]

export interface RaftInspector {
  /** Calls the listener with every later view that has changed. `life` counts the member's starts. */
  onView(listener: (view: RaftView, life: number) => void): void
  /** Proposes a membership change on the member with this id. Returns false if the member is not the leader. */
  change(id: number, change: MemberChange): boolean
  /** The port to pass to the replicas. */
  readonly probe: RaftProbe
}

/** What only Troupe's own scenarios see of the store. */
export interface StoreInspector {
  /** The ordinal of the replica with this member id. A replica gets a new member id when it joins again. */
  ordinalOf(member: number): number
  /** Turns off the replicas' own assertions. Call it on a violation, so that a crash from the same bug does not replace that report. */
  stopAssertions(): void
  /**
   * Calls the listener with each revision after `revision`, as soon as the first replica has applied it, and with previous values. Unlike a
   * watch, this sends no message, and no fault or compaction can interrupt it. It replaces the previous listener.
   */
  followCommits(revision: number, listener: (item: WatchItem) => void): void
}

export function createRaftInspector(): RaftInspector & StoreInspector {
  const lives = new Map<number, number>()
  const proposers = new Map<number, (change: MemberChange) => boolean>()
  const ordinals = new Map<number, number>()
  const listeners: ((view: RaftView, life: number) => void)[] = []
  let wantsAssertions = true
  let follower: { revision: number; readonly listener: (item: WatchItem) => void } | undefined
  return {
    ordinalOf: (member) => ordinals.get(member) ?? member,
    stopAssertions: () => void (wantsAssertions = false),
    followCommits: (revision, listener) => void (follower = { revision, listener }),
    onView: (listener) => void listeners.push(listener),
    change: (id, change) => proposers.get(id)?.(change) ?? false,
    probe: {
      opened(id, change, member) {
        proposers.set(id, change)
        ordinals.set(member, id)
        lives.set(member, (lives.get(member) ?? 0) + 1)
      },
      get watched() {
        return listeners.length > 0
      },
      get wantsAssertions() {
        return wantsAssertions
      },
      observe(view) {
        for (const listener of listeners) listener(view, lives.get(view.id) ?? 0)
      },
      applied(history) {
        while (follower && follower.revision < history.last) {
          const revision = history.after(follower.revision)
          assert(revision >= history.first, `revision ${revision} is applied before it is compacted`)
          follower.revision = revision
          follower.listener({ revision, events: history.at(revision).map(({ full }) => full) })
        }
      },
    },
  }
}
