/** The clusters of a search's jobs, on real containers. The cases are in side-clusters-cases.ts. */
import t from 'tap'
import { imageArchive, missingForImages } from '../../support/images.js'
import { noKubectl } from '../../support/kubectl.js'
import { isolated, missingForOci } from '../../support/oci.js'

const timeout = 400_000
t.setTimeout(2 * timeout)
for (const identity of ['root', 'subuids'])
  t.test(identity, { skip: missingForOci() || missingForImages([]) || noKubectl(), timeout }, async (t) => {
    const { args, remove } = isolated(identity, new URL('./side-clusters-cases.js', import.meta.url), {
      ARCHIVE: await imageArchive('busybox'),
    })
    t.teardown(remove)
    await t.spawn('unshare', args, { timeout }, 'cases')
  })
