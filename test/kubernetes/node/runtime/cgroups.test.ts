import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import t from 'tap'
import { openControlGroups } from '../../../../src/kubernetes/node/runtime/drivers/cgroups.js'

const groups = openControlGroups()
const skip = !groups && 'control groups need root on Linux: sudo npm run test:full'

t.test("a cluster in another PID namespace leaves a live server's empty groups alone", { skip }, async (t) => {
  const group = groups.make('starting', {})
  t.teardown(() => group.remove())
  const module = new URL('../../../../src/kubernetes/node/runtime/drivers/stragglers.js', import.meta.url).href
  const sweep = 'import(process.argv[1]).then(({ removeDeadGroups }) => removeDeadGroups())'
  execFileSync('unshare', ['-pf', '--mount-proc', process.execPath, '-e', sweep, module])
  t.ok(existsSync(group.joining[0]))
})
