/** A test actor that keeps replacing a small set of live objects and reports the number of major garbage collections. */
import { constants, PerformanceObserver } from 'node:perf_hooks'
import type { Behaviour } from '../../../src/kernel/behaviour.js'
import type { Protocol } from '../../../src/kernel/protocol.js'
import { runActor } from '../../../src/kernel/thread/entry.js'

const kept = 40
const rounds = 600

const churning: Behaviour<Protocol, unknown, unknown> = {
  role: 'test',
  async init() {
    let collections = 0
    const observer = new PerformanceObserver((list) => {
      const entries = list.getEntries() as unknown as { readonly detail: { readonly kind: number } }[]
      collections += entries.filter(({ detail }) => detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR).length
    })
    observer.observe({ entryTypes: ['gc'] })
    const held: object[][] = []
    for (let i = 0; i < rounds; i++) {
      held[i % kept] = Array.from({ length: 10_000 }, (_, n) => ({ n, i }))
      // GC entries are delivered between event loop iterations.
      await new Promise(setImmediate)
    }
    return { inspect: () => ({ collections }) }
  },
}

await runActor(churning, {})
