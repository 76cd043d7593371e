/** The pod network of a whole cluster, started by an ordinary user. The cases are in cluster-cases.ts. */
import t from 'tap'
import { imageArchive, missingForImages } from '../../../support/images.js'
import { noKubectl } from '../../../support/kubectl.js'
import { isolated, missingForOci } from '../../../support/oci.js'

const timeout = 600_000
t.setTimeout(timeout)
t.test('rootless', { skip: missingForOci() || missingForImages([]) || noKubectl(), timeout }, async (t) => {
  const { args, remove } = isolated('single-uid', new URL('./cluster-cases.js', import.meta.url), {
    ARCHIVE: await imageArchive('busybox'),
  })
  t.teardown(remove)
  await t.spawn('unshare', args, { timeout }, 'cases')
})
