/** Faults inside real containers. The cases are in oci-cases.ts and oci-paths.ts. */
import t from 'tap'
import { imageArchive, missingForImages } from '../support/images.js'
import { isolated, missingForOci } from '../support/oci.js'

const timeout = 600_000
t.setTimeout(3 * timeout)
for (const [identity, file] of [
  ['single-uid', 'oci-cases'],
  ['root', 'oci-cases'],
  ['single-uid', 'oci-paths'],
])
  t.test(`${file}, ${identity}`, { skip: missingForOci() || missingForImages([]), timeout }, async (t) => {
    const { args, remove } = isolated(identity, new URL(`./${file}.js`, import.meta.url), { ARCHIVE: await imageArchive('busybox') })
    t.teardown(remove)
    await t.spawn('unshare', args, { timeout }, 'cases')
  })
