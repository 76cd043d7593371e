/**
 * Runs competing clients against two API servers and a real etcd. After a lost response, etcd cannot report whether it applied that write.
 */
import t from 'tap'
import { violationLines } from '../../../src/faults/contention/result.js'
import { startCluster } from '../../support/cluster.js'
import { durableEtcd, noTool } from '../../support/real-etcd.js'

const timeout = 300_000
t.setTimeout(timeout)

t.test('a lost response is an unknown outcome, and no history is illegal', { skip: noTool('etcd'), timeout }, async (t) => {
  const etcd = await durableEtcd()
  t.teardown(() => etcd.remove())
  const cluster = await startCluster(t, { runtime: 'sim', nodes: 1, apiServers: 2, store: { etcd: { endpoints: [etcd.url] } } })
  const { candidates, skipped } = await cluster.chaos.searchPlans({ name: 'p', duration: '1ms' })
  t.match(skipped.join(), "drop: it needs more replicas of Troupe's own store")
  /** Runs a plan that must pass, and returns the number of operations whose outcome is unknown. */
  const runAndCountUnknown = async (plan) => {
    const { verdict, contention } = await cluster.chaos.run(plan).result
    t.strictSame([...verdict.reasons, ...violationLines(contention)], [])
    return contention.contests.reduce((sum, { unknown }) => sum + unknown, 0)
  }
  const storeKill = candidates.find(({ title }) => title.startsWith('kill the whole store'))
  await runAndCountUnknown(storeKill.plan)

  const holdResponses = { at: '500ms', for: '2s', fault: { type: 'clog', from: 'store-proxy', to: 'apiserver' } }
  const loseHeldResponses = { at: '2s', fault: { type: 'kill', actors: 'store-proxy' } }
  const steps = [holdResponses, loseHeldResponses]
  const unknownOutcomes = await runAndCountUnknown({ name: 'lost-responses', duration: '4s', contention: true, steps })
  t.ok(unknownOutcomes > 0, 'a client whose response was lost gets an unknown outcome')

  let restarted: Promise<void> | undefined
  const restart = cluster.chaos.run({ name: 'etcd-dies', duration: '4s', contention: true }, { workload: false })
  for await (const event of restart)
    if (event.type === 'phase' && event.phase === 'during') restarted = etcd.kill().then(() => etcd.start())
  await restarted
  const { verdict } = await restart.result
  t.strictSame(verdict.reasons, [], 'the history is legal across a restart of etcd')
})
