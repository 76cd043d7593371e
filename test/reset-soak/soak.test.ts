/** A short soak of reset(). TROUPE_SEED and TROUPE_RUNS choose the rounds; test/bench/reset-soak.ts is the long one. */
import t from 'tap'
import { controllerNames } from '../../src/controllers/catalog.js'
import { startCluster } from '../support/cluster.js'
import { activities, unreachable } from './activities.js'
import { soakOptions } from './checkpoints.js'
import { soak } from './soak.js'

const [seed, resets] = [process.env.TROUPE_SEED ?? '1', Number(process.env.TROUPE_RUNS ?? 40)]
const timeout = 300_000 + resets * 10_000
t.setTimeout(timeout)

const named = [...new Set(activities.flatMap(({ actors }) => actors)), ...Object.keys(unreachable)]
const expected = [...controllerNames.map((name) => name.replace(/-controller$/, '')), 'scheduler', 'kubelet']
t.strictSame(named.sort(), expected.sort(), 'each controller has an activity, or a reason for having none')

t.test(`seed ${seed}`, { timeout }, async (t) => {
  const cluster = await startCluster(t, soakOptions)
  for await (const { description, problems } of soak(cluster, { seed, resets })) t.strictSame(problems, [], description)
})
