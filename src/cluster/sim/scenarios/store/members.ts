/** Tracks the store's Raft members, and checks Raft's invariants on each member's memory and disk state after every round. */
import { CodedError } from '../../../../base/errors.js'
import { createRaftMonitor } from '../../../../faults/verdicts/invariants/raft.js'
import { describeViolation, type Violation } from '../../../../faults/verdicts/invariants/violation.js'
import type { RaftView } from '../../raft-probe.js'
import type { ScenarioContext } from '../../scenario-context.js'

export interface Members {
  readonly names: readonly string[]
  /** Returns the member with the highest term among those that claim to lead. */
  leader(): string | undefined
  /** The latest view of each member, by name. */
  readonly views: ReadonlyMap<string, RaftView>
  readonly violations: readonly Violation[]
  /** Calls the listener when a member becomes a candidate or the leader. */
  onRise(listener: (name: string, role: 'candidate' | 'leader') => void): void
  /** Rejects at the first violation, so that a failed run can end early. */
  readonly broken: Promise<never>
}

export interface WatchOptions {
  /** Ends the checks. */
  readonly signal?: AbortSignal
  /** Whether a disk ignores fsync. Its member then forgets what it has persisted, and the invariants about that do not apply. */
  readonly hasLyingDisk?: boolean
}

const aboutDisks: readonly string[] = ['MonotoneTerm', 'VoteOnce', 'CommittedIsDurable']

/** For a run in which Raft has nothing to decide. Without a listener, the replicas save the work of building views. */
export function unwatchedMembers({ replicas }: ScenarioContext): Members {
  return { names: replicas, leader: () => undefined, views: new Map(), violations: [], onRise() {}, broken: new Promise(() => {}) }
}

export function watchMembers({ context, replicas, raft, store, violated }: ScenarioContext, options: WatchOptions = {}): Members {
  const monitor = createRaftMonitor()
  const views = new Map<string, RaftView>()
  const violations: Violation[] = []
  let fail: (error: CodedError) => void = () => {}
  const broken = new Promise<never>((_, reject) => {
    fail = reject
  })
  broken.catch(() => {})
  const rising: ((name: string, role: 'candidate' | 'leader') => void)[] = []
  const check = (view: RaftView, life: number): void => {
    if (options.signal?.aborted) return
    const name = replicas[store.ordinalOf(view.id) - 1] ?? ''
    const { role } = view
    const rises = (role === 'candidate' || role === 'leader') && views.get(name)?.role !== role
    views.set(name, view)
    if (rises) for (const listener of rising) listener(name, role)
    const found = monitor
      .observe({ ...view, incarnation: life, timeMs: context.clock.monotonic() })
      .filter(({ invariant }) => !(options.hasLyingDisk && aboutDisks.includes(invariant)))
    violations.push(...found)
    for (const violation of found) violated(violation, name)
    const [first] = found
    if (!first) return
    store.stopAssertions()
    fail(new CodedError('Violated', describeViolation(first), { details: { violations: [first] } }))
  }
  raft.onView(check)
  return {
    names: replicas,
    views,
    broken,
    violations,
    onRise: (listener) => void rising.push(listener),
    leader() {
      let found: string | undefined
      for (const [name, { role, term }] of views) if (role === 'leader' && term >= (views.get(found ?? '')?.term ?? 0)) found = name
      return found
    },
  }
}
