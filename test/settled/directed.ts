/** Runs a written case on a simulated cluster of its own. */
import t from 'tap'
import type { SimulateOptions } from '../../src/sim/simulation.js'
import { type Tools, tools } from '../support/simulated-cluster.js'
import { type Audit, audited } from './audit.js'

export type Case = (given: Tools & { readonly t: typeof t; readonly audit: Audit }) => Promise<void>

/** The test also fails for any finding of the audit. The cluster has no nodes, unless `options` gives it some. */
export function directed(title: string, options: Partial<SimulateOptions>, run: Case): void {
  t.test(title, { timeout: 300_000 }, async (t) => {
    const { findings } = await audited({ seed: title, nodes: 0, ...options }, (audit, sim) => run({ ...tools(sim), t, audit }))
    t.same(findings, [])
  })
}
