/** Defines hand-written tests of settled(), as opposed to generated sequences. Each test runs on its own simulated cluster. */
import t from 'tap'
import type { SimulateOptions } from '../../../src/cluster/sim/simulation.js'
import { type Tools, tools } from '../../support/simulated-cluster.js'
import { type Audit, audited } from './audit.js'

/** The body of a test. Among the tools, `hand` is the simulator's scenario context, with settled(), the supervisor and the clock. */
export type Case = (given: Tools & { readonly t: typeof t; readonly audit: Audit }) => Promise<void>

/**
 * Registers a test that runs `run` and then fails if the audit has any finding. The title names the situation, and is also the seed. The
 * cluster has no nodes unless `options` asks for them.
 */
export function directed(title: string, options: Partial<SimulateOptions>, run: Case): void {
  t.test(title, { timeout: 300_000 }, async (t) => {
    const { findings } = await audited({ seed: title, nodes: 0, ...options }, (audit, sim) => run({ ...tools(sim), t, audit }))
    t.same(findings, [])
  })
}
