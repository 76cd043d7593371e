/** Runs the soak as a test, with one assertion for each round. */
import t from 'tap'
import { startCluster } from '../../support/cluster.js'
import { soakOptions } from './checkpoints.js'
import { soak } from './soak.js'

export function testSoak(resets: number): void {
  const seed = process.env.TROUPE_SEED ?? '1'
  const timeout = 300_000 + resets * 10_000
  t.setTimeout(timeout)
  t.test(`seed ${seed}`, { timeout }, async (t) => {
    const cluster = await startCluster(t, soakOptions)
    for await (const { description, problems } of soak(cluster, { seed, resets })) t.strictSame(problems, [], description)
  })
}
