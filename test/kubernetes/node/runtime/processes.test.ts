import { spawn } from 'node:child_process'
import { once } from 'node:events'
import t from 'tap'
import { exitOf } from '../../../../src/kubernetes/node/runtime/drivers/processes.js'

t.test('the exit of a process that has already ended is reported', async (t) => {
  const child = spawn('sh', ['-c', 'exit 3'])
  await once(child, 'close')
  t.same(await exitOf(child), { code: 3 })
})
