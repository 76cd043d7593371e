/** TROUPE_HUNT_RUNS=20 repeats the hunts of the correct operators. */
import t from 'tap'
import { hunt, textReport } from '../../src/entry/hunt.js'
import { base, needsPython, nodeOperator, plantedBugs, python, widgetFaults, workload } from './fixtures.js'

const runs = Number(process.env.TROUPE_HUNT_RUNS ?? 1)
t.setTimeout(runs * 1_200_000)

for (const [language, command, options] of [
  ['Python', python, needsPython],
  ['Node', nodeOperator(), { timeout: 600_000 }],
]) {
  for (const { bug, fault, steps, object, type } of plantedBugs)
    t.test(`${language}: ${fault} finds the ${bug} bug`, { ...options }, async (t) => {
      const result = await hunt({ ...base, command: [...command, bug], workload: workload.slice(0, steps), faults: [fault] })
      const found = result.findings.map(({ differences }) => differences.map((one) => [one.object, one.type]))
      t.same([result.verdict, found], ['failed', [[[object, type]]]], 'one finding', { report: textReport(result) })
      if (type === 'extra')
        t.match(textReport(result), /Why \w+ \S+ exists:\n(.*\n)* +operator \(.*\) +created /, 'it says who made the object')
    })

  for (let run = 1; run <= runs; run++)
    t.test(`${language}: the correct operator passes (run ${run})`, { ...options }, async (t) => {
      const result = await hunt({ ...base, command, faults: widgetFaults })
      t.equal(result.verdict, 'passed', textReport(result))
      t.same(new Set(result.points.filter(({ outcome }) => outcome === 'passed').map(({ fault }) => fault)), new Set(widgetFaults))
      t.ok(result.varying.includes('Secret default/*: data.password'))
    })
}
