/** The power-loss volumes of commit 86567b78 keep their data. The cases are in power-loss-cases.ts. */
import t from 'tap'
import { loopObstacle } from '../../src/base/machine/loop-support.js'
import { isolated, missingForOci } from '../support/oci.js'

const timeout = 400_000
t.setTimeout(timeout)

t.test('power-loss volumes', { skip: missingForOci() || loopObstacle(), timeout }, async (t) => {
  const { args, remove } = isolated('root', new URL('./power-loss-cases.js', import.meta.url))
  t.teardown(remove)
  await t.spawn('unshare', args, { timeout }, 'cases')
})
