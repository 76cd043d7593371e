/** Faults inside real containers. The cases are in oci-cases.ts. */
import t from 'tap'
import { imageArchive, missingForImages } from '../support/images.js'
import { isolated, missingForOci } from '../support/oci.js'

const timeout = 600_000
t.setTimeout(2 * timeout)
for (const identity of ['single-uid', 'root'])
  t.test(identity, { skip: missingForOci() || missingForImages([]), timeout }, async (t) => {
    const { args, remove } = isolated(identity, new URL('./oci-cases.js', import.meta.url), { ARCHIVE: await imageArchive('busybox') })
    t.teardown(remove)
    await t.spawn('unshare', args, { timeout }, 'cases')
  })
