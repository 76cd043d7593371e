/** Points per minute of a full hunt with default time limits. The goal for a small operator is 120. */
import { hunt, textReport } from '../../src/entry/hunt.js'
import { base, nodeOperator, python, widgetFaults, workload } from '../hunt/fixtures.js'
import { report } from './report.js'

for (const [name, command] of Object.entries({ Python: python, 'bundled @kubernetes/client-node': nodeOperator() }))
  for (const jobs of [1, 4]) {
    const result = await hunt({ command, manifests: base.manifests, workload, faults: widgetFaults, jobs })
    if (result.verdict !== 'passed') throw new Error(textReport(result))
    report({ bench: 'hunt', what: `points tested, ${name} operator, --jobs ${jobs}`, unit: '1/min' }, [result.pointsPerMinute])
  }
