/** Faults for the members of a replicated application, in real containers. The cases are in members-cases.ts. */
import t from 'tap'
import { imageArchive, missingForImages } from '../support/images.js'
import { isolated, missingForOci } from '../support/oci.js'

const timeout = 900_000
t.setTimeout(2 * timeout)
for (const identity of ['root', 'subuids'])
  t.test(identity, { skip: missingForOci() || missingForImages([]), timeout }, async (t) => {
    const { args, remove } = isolated(identity, new URL('./members-cases.js', import.meta.url), { ARCHIVE: await imageArchive('busybox') })
    t.teardown(remove)
    await t.spawn('unshare', args, { timeout }, 'cases')
  })
