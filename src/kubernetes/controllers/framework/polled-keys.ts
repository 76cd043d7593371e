/**
 * Tracks the queue keys that poll for a change to a resource that their controller does not watch. cluster.settled() must not wait for
 * their timers. Its barrier names the latest revision of each resource (`goals`), and a poll that may have missed one is repeated at once.
 */

import type { TaskKind } from '../../../base/clock.js'
import type { CacheGoals, Task } from '../../../kernel/activity.js'
import { resourceKeyOf } from '../../api/meta/object.js'
import type { ResourceType } from '../../client/resources.js'

interface Poll {
  readonly resources: readonly ResourceType[]
  /** The reconcile read the resources at this revision or later. */
  readonly seen: number
  readonly repeat: () => void
}

export class PolledKeys {
  readonly #polls = new Map<string, Poll>()
  /** The newest revision that the barrier has named. */
  #named = 0

  /**
   * Call it before reconciling a key. It removes the key's earlier poll, and returns the `seen` to pass to add() if the key polls again.
   */
  begin(key: string): number {
    this.#polls.delete(key)
    return this.#named
  }

  add(key: string, poll: Poll): void {
    this.#polls.set(key, poll)
  }

  /** Repeats the polls that may have missed a change, and reports them as work. */
  tasks(goals: CacheGoals, kinds: readonly TaskKind[]): Task[] {
    if (!kinds.includes('check')) return []
    this.#named = Math.max(this.#named, ...Object.values(goals))
    const behind = [...this.#polls].filter(([, { resources, seen }]) => resources.some((one) => (goals[resourceKeyOf(one)] ?? 0) > seen))
    for (const [, { repeat }] of behind) repeat()
    return behind.map(([key]) => ({ kind: 'work', what: `reconciling ${key}` }))
  }
}
