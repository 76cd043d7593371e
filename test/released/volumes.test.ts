/**
 * Pods of a rootless cluster that commit acc79a6f created keep their volumes' files when the current code moves the volumes to the paths
 * that upstream's kubelet uses. The assertions are in volumes-cases.ts.
 */
import t from 'tap'
import { isolated, missingForOci } from '../support/oci.js'

const timeout = 300_000
t.setTimeout(timeout)

t.test('a rootless pod from an earlier release keeps the files in its volumes', { skip: missingForOci(), timeout }, async (t) => {
  const { args, remove } = isolated('subuids', new URL('./volumes-cases.js', import.meta.url))
  t.teardown(remove)
  await t.spawn('unshare', args, { timeout }, 'cases')
})
