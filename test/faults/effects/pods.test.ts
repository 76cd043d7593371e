/** Every pod fault in real containers, with and without something to act on. The cases are in pod-cases.ts. */
import t from 'tap'
import { imageArchive, missingForImages } from '../../support/images.js'
import { isolated, missingForOci } from '../../support/oci.js'

const timeout = 900_000
t.setTimeout(2 * timeout)
for (const identity of ['root', 'single-uid'])
  t.test(identity, { skip: missingForOci() || missingForImages([]), timeout }, async (t) => {
    const { args, remove } = isolated(identity, new URL('./pod-cases.js', import.meta.url), { ARCHIVE: await imageArchive('busybox') })
    t.teardown(remove)
    await t.spawn('unshare', args, { timeout }, 'cases')
  })
