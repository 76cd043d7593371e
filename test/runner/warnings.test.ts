import { spawnSync } from 'node:child_process'
import t from 'tap'

t.test('a program that a test starts prints its warnings', async (t) => {
  const { stderr } = spawnSync(process.execPath, ['-e', "process.emitWarning('visible')"], { encoding: 'utf8' })
  t.match(stderr, 'Warning: visible')
})
