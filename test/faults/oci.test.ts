/** Faults inside real containers. The cases are in oci-cases.ts, oci-paths.ts and oci-packets.ts. */
import t from 'tap'
import { imageArchive, missingForImages } from '../support/images.js'
import { isolated, missingForOci } from '../support/oci.js'

const timeout = 600_000
t.setTimeout(3 * timeout)
const cases = new URL('./oci-cases.js', import.meta.url)
const paths = new URL('./oci-paths.js', import.meta.url)
const packets = new URL('./oci-packets.js', import.meta.url)
for (const [name, identity, file] of [
  ['faults', 'single-uid', cases],
  ['paths', 'single-uid', paths],
  ['packets', 'single-uid', packets],
  ['packets', 'root', packets],
])
  t.test(`${name}, ${identity}`, { skip: missingForOci() || missingForImages([]), timeout }, async (t) => {
    const { args, remove } = isolated(identity, file, { ARCHIVE: await imageArchive('busybox') })
    t.teardown(remove)
    await t.spawn('unshare', args, { timeout }, 'cases')
  })
