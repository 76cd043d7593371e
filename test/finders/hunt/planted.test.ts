/** One search finds a planted bug. The other bugs are replayed from their saved plans, which the correct operator passes. */
import t from 'tap'
import { hunt, textReport } from '../../../src/library/hunt.js'
import { assertFinds, base, needsPython, plantedBugs, python, savedPlan, widgetFaults, workload } from './fixtures.js'

t.setTimeout(1_200_000)

for (const planted of plantedBugs) {
  const { bug, steps } = planted
  const isSearch = bug === 'half-created'
  t.test(`${isSearch ? 'a whole search' : 'its plan'} finds the ${bug} bug`, { ...needsPython }, async (t) => {
    const [options, plan] = [{ ...base, workload: workload.slice(0, steps) }, savedPlan(bug)]
    const faulty = await hunt({ ...options, command: [...python, bug], ...(isSearch ? { faults: widgetFaults } : { plan }) })
    assertFinds(t, faulty, planted)
    t.same(faulty.findings[0].plan.point, plan.point)
    const correct = await hunt({ ...options, command: python, plan })
    t.equal(correct.outcome, 'passed', textReport(correct))
  })
}
