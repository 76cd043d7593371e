/** A node's logs, hostPaths and metrics, as root and as an ordinary user. The cases are in machine-cases.ts. */
import t from 'tap'
import { imageArchive, missingForImages } from '../../../support/images.js'
import { noKubectl } from '../../../support/kubectl.js'
import { isolated, missingForOci } from '../../../support/oci.js'

const timeout = 600_000
t.setTimeout(2 * timeout)
for (const identity of ['subuids', 'root'] as const)
  t.test(identity, { skip: missingForOci() || missingForImages([]) || noKubectl(), timeout }, async (t) => {
    const { args, remove } = isolated(identity, new URL('./machine-cases.js', import.meta.url), { ARCHIVE: await imageArchive('busybox') })
    t.teardown(remove)
    await t.spawn('unshare', args, { timeout }, 'cases')
  })
