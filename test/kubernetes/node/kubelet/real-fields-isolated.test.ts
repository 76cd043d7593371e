/** Runs real-fields.test.ts as an ordinary user, and on the oci runtime. */

import t from 'tap'
import { imageArchive } from '../../../support/images.js'
import { isolated, missingForOci } from '../../../support/oci.js'

t.setTimeout(900_000)
for (const [runtime, identity] of [
  ['process', 'single-uid'],
  ['oci', 'root'],
  ['oci', 'subuids'],
] as const)
  t.test(`${runtime}, ${identity}`, { skip: missingForOci(), timeout: 300_000 }, async (t) => {
    const env = runtime === 'oci' ? { BUSYBOX: await imageArchive('busybox') } : {}
    const { args, remove } = isolated(identity, new URL('./real-fields.test.js', import.meta.url), env)
    t.teardown(remove)
    await t.spawn('unshare', args, { timeout: 300_000 }, 'pod fields')
  })
