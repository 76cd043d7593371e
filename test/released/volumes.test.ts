/** The pods of a rootless cluster of commit acc79a6f keep their files, which move to upstream's paths. The cases are in volumes-cases.ts. */
import t from 'tap'
import { isolated, missingForOci } from '../support/oci.js'

const timeout = 300_000
t.setTimeout(timeout)

t.test('rootless', { skip: missingForOci(), timeout }, async (t) => {
  const { args, remove } = isolated('subuids', new URL('./volumes-cases.js', import.meta.url))
  t.teardown(remove)
  await t.spawn('unshare', args, { timeout }, 'cases')
})
