/** Faults inside real containers. The cases are in oci-cases.ts and oci-paths.ts. */
import t from 'tap'
import { imageArchive, missingForImages } from '../support/images.js'
import { isolated, missingForOci } from '../support/oci.js'

const timeout = 600_000
t.setTimeout(3 * timeout)
const cases = new URL('./oci-cases.js', import.meta.url)
const paths = new URL('./oci-paths.js', import.meta.url)
for (const [name, identity, file] of [
  ['faults', 'single-uid', cases],
  ['faults', 'root', cases],
  ['paths', 'single-uid', paths],
])
  t.test(`${name}, ${identity}`, { skip: missingForOci() || missingForImages([]), timeout }, async (t) => {
    const { args, remove } = isolated(identity, file, { ARCHIVE: await imageArchive('busybox') })
    t.teardown(remove)
    await t.spawn('unshare', args, { timeout }, 'cases')
  })
