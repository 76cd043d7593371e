import t from 'tap'
import { guestResults } from './linux-results.js'

const passes = (output: string): boolean => guestResults({ output, log: '' }).every(({ ok }) => ok)

t.ok(passes('a banner\nTAP version 13\nok 1 - a\n1..1\n# exit code 0\n'))
for (const [name, output] of Object.entries({
  'a silent guest': '',
  'a job without tests': '# exit code 0\n',
  'a failed test': 'not ok 1 - a\n1..1\n# exit code 0\n',
  'a skipped test': 'ok 1 - a # SKIP\n1..1\n# exit code 0\n',
  'tests that end early': 'ok 1 - a\n# exit code 0\n',
  'a cluster that fails to stop': 'ok 1 - a\n1..1\n# exit code 1\n',
  'a guest that dies': 'ok 1 - a\n1..1\n',
}))
  t.notOk(passes(output), name)
