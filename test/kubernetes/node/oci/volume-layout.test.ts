/** What a backup agent finds in /var/lib/kubelet/pods. The cases are in volume-layout-cases.ts. */
import t from 'tap'
import { isolated, missingForOci } from '../../../support/oci.js'

const timeout = 280_000
t.setTimeout(2 * timeout)
for (const identity of ['root', 'subuids'] as const)
  t.test(identity, { skip: missingForOci(), timeout }, async (t) => {
    const { args, remove } = isolated(identity, new URL('./volume-layout-cases.js', import.meta.url))
    t.teardown(remove)
    await t.spawn('unshare', args, { timeout }, 'cases')
  })
