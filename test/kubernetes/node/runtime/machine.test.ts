import { syncBuiltinESMExports } from 'node:module'
import os from 'node:os'
import t from 'tap'
import { describeMachine } from '../../../../src/kubernetes/node/runtime/drivers/machine.js'

t.test('a node on macOS reports linux, so that pods that select linux can run on it', async (t) => {
  os.platform = () => 'darwin'
  syncBuiltinESMExports()
  t.equal(describeMachine(os.tmpdir()).operatingSystem, 'linux')
})
