/** Points per minute of a full hunt with default options. The goal for a small operator is 30. */
import { hunt, textReport } from '../../src/entry/hunt.js'
import { base, nodeOperator, python, workload } from '../hunt/fixtures.js'
import { report } from './report.js'

for (const [name, command] of Object.entries({ Python: python, 'bundled @kubernetes/client-node': nodeOperator() })) {
  const result = await hunt({ command, manifests: base.manifests, workload })
  if (result.verdict !== 'passed') throw new Error(textReport(result))
  report({ bench: 'hunt', what: `points tested, ${name} operator`, unit: '1/min' }, [result.pointsPerMinute])
}
