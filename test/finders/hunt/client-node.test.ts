/** The Widget operator on the official JavaScript client. TROUPE_HUNT_RUNS=20 repeats the hunt of the correct one. */
import t from 'tap'
import { hunt, textReport } from '../../../src/library/hunt.js'
import { assertFinds, base, nodeOperator, plantedBugs, savedPlan, widgetFaults, workload } from './fixtures.js'

const runs = Number(process.env.TROUPE_HUNT_RUNS ?? 1)
const command = nodeOperator()
t.setTimeout(runs * 1_200_000)

for (const planted of plantedBugs)
  t.test(`its plan finds the ${planted.bug} bug`, { timeout: 600_000 }, async (t) => {
    const { bug, steps } = planted
    assertFinds(t, await hunt({ ...base, command: [...command, bug], workload: workload.slice(0, steps), plan: savedPlan(bug) }), planted)
  })

for (let run = 1; run <= runs; run++)
  t.test(`the correct operator passes (run ${run})`, { timeout: 600_000 }, async (t) => {
    const result = await hunt({ ...base, command, faults: widgetFaults })
    t.equal(result.outcome, 'passed', textReport(result))
    t.same(new Set(result.points.filter(({ outcome }) => outcome === 'passed').map(({ fault }) => fault)), new Set(widgetFaults))
    t.ok(result.varying.includes('Secret default/*: data.password'))
  })
