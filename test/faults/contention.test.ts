/** Runs plans with `contention` in the simulator, and checks their verdicts, their reports, and that their namespace is removed. */
import { setMaxListeners } from 'node:events'
import t from 'tap'
import { nextTurn } from '../../src/base/platform/event-loop.js'
import { simulate } from '../../src/cluster/sim/simulation.js'
import { runPlan } from '../../src/faults/nemesis.js'
import { parsePlan } from '../../src/faults/plan/parse-plan.js'
import { namespaces } from '../../src/kubernetes/client/resources.js'
import { reportHtml, reportJunit, reportText } from '../support/chaos-reports.js'

setMaxListeners(0)
t.setTimeout(300_000)

const planOf = (...steps) => parsePlan({ name: 'p', duration: '1s', settle: '10s', contention: true, steps })
const storeFails = planOf(
  { at: 0, for: '900ms', fault: { type: 'clog', from: 'store-*', to: 'apiserver' } },
  { at: '800ms', fault: { type: 'kill', actors: 'store-*' } },
)

async function inCluster(t, options, use) {
  const run = (sim) => use((plan, more = {}) => runPlan({ ...sim.faultTarget, ...more }, plan, { workload: false }), sim)
  t.equal((await simulate({ seed: '1', turn: nextTurn, nodes: 0, ...options }, run)).message, '')
}

t.test('a lost update fails the run, and each report shows its history', (t) =>
  inCluster(t, { mutants: ['write-known-by-content'] }, async (run) => {
    let result = await run(storeFails)
    for (let seed = 2; seed < 8 && result.outcome === 'passed'; seed++) result = await run({ ...storeFails, seed: String(seed) })
    t.match(result.verdict, { outcome: 'failed', reasons: [/^invariant violated: Linearizable/] })
    for (const report of [reportText, reportHtml, reportJunit]) t.match(report(result), 'but the model returns', report.name)
  }),
)

t.test('a correct cluster passes, unless an actor lags or crashes by itself', (t) =>
  inCluster(t, {}, async (run, { client, faultTarget }) => {
    const { verdict, checked } = await run(storeFails)
    t.strictSame(verdict.reasons, [])
    t.match(checked.join(), /\d+ requests of competing clients/)
    t.notMatch(JSON.stringify(await client.list(namespaces)), 'troupe-chaos')

    const conflicts = await run(planOf({ fault: { type: 'api-error', requests: {}, code: 409, probability: 0.3 } }))
    t.strictSame(conflicts.verdict.reasons, [])
    t.match(conflicts.notChecked.join(), 'response of 409')

    // The first call of laggingActors() is the check for recovery. From then on, the controllers get no more events.
    let calls = 0
    const laggingActors = async (patienceMs) => {
      if (calls++ === 0) await faultTarget.faults.fault('apiserver', { id: 'lag', layer: 'message', type: 'clog', peers: ['controller'] })
      await client.create(namespaces, { metadata: { generateName: 'news-' } })
      return faultTarget.laggingActors(patienceMs)
    }
    const crashes = () => (calls > 0 ? [{ actor: 'dns', message: 'a bug' }] : [])
    const broken = await run({ ...planOf(), settleMs: 1 }, { laggingActors, crashes })
    t.match(broken.verdict, { outcome: 'failed', reasons: [/did not catch up with the store: \S+-controller/, /"dns" crashed/] })
  }),
)
