/** The demo's supervision tree. Its delays are long enough to watch, and have no jitter, so that their doubling shows. */
import type { Backoff, Strategy, SupervisorSpec, WorkerSpec } from '../../../../kernel/supervision/child-spec.js'

const backoff = (minMs: number, maxMs: number): Backoff => ({ minMs, maxMs, jitter: 0, resetAfterMs: 10_000 })

const worker = (name: string): WorkerSpec => ({
  type: 'worker',
  start: { role: 'worker', name, entry: 'worker', config: undefined },
  restart: 'permanent',
  shutdownMs: 1_000,
  startMs: 1_000,
})

export function treeOf(strategy: Strategy, onGiveUp: 'escalate' | 'degrade'): SupervisorSpec {
  const common = { type: 'supervisor', order: 'sequential', degradedRetry: backoff(4_000, 16_000) } as const
  const shop: SupervisorSpec = {
    ...common,
    name: 'shop',
    strategy,
    onGiveUp,
    intensity: 3,
    periodMs: 12_000,
    backoff: backoff(500, 2_000),
    children: ['database', 'cache', 'web'].map(worker),
  }
  return {
    ...common,
    name: 'root',
    strategy: 'one-for-one',
    intensity: 1,
    periodMs: 15_000,
    backoff: backoff(1_000, 4_000),
    children: [worker('logger'), shop],
  }
}
