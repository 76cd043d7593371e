/** Runs moved-data-cases.ts as an ordinary user with subordinate ids. */
import t from 'tap'
import { isolated, missingForOci } from '../../support/oci.js'

t.setTimeout(600_000)

t.test('moved, copied and restored data directories', { skip: missingForOci(), timeout: 590_000 }, async (t) => {
  const { args, remove } = isolated('subuids', new URL('./moved-data-cases.js', import.meta.url))
  t.teardown(remove)
  await t.spawn('unshare', args, { name: 'without root', timeout: 580_000 })
})
