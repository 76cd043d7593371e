/**
 * Gives scenarios direct access to the store's Raft members, bypassing actor messages. A scenario can observe each member's state after
 * every round, in order, and propose membership changes.
 */
import type { StorePorts } from '../store/actor.js'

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

export function createRaftInspector(): RaftInspector {
  const lives = new Map<number, number>()
  const proposers = new Map<number, (change: MemberChange) => boolean>()
  const listeners: ((view: RaftView, life: number) => void)[] = []
  return {
    onView: (listener) => void listeners.push(listener),
    change: (id, change) => proposers.get(id)?.(change) ?? false,
    probe: {
      opened(id, change, member) {
        proposers.set(id, change)
        lives.set(member, (lives.get(member) ?? 0) + 1)
      },
      get watched() {
        return listeners.length > 0
      },
      observe(view) {
        for (const listener of listeners) listener(view, lives.get(view.id) ?? 0)
      },
    },
  }
}
