/** nginx, redis and postgres on the oci runtime, as root and as an ordinary user. The cases are in applications-cases.ts. */
import { dirname } from 'node:path'
import t from 'tap'
import { imageArchive, missingForImages } from '../../../support/images.js'
import { noKubectl } from '../../../support/kubectl.js'
import { isolated, missingForOci } from '../../../support/oci.js'
import { missingRegistry } from '../../../support/registry.js'
import { writeStdoutSynchronously } from './network-state.js'

const images = ['nginx', 'redis', 'postgres'] as const
const skip = missingForOci() || missingForImages(images) || missingRegistry || noKubectl()

writeStdoutSynchronously()
t.setTimeout(1_200_000)
for (const identity of ['root', 'subuids'] as const)
  t.test(identity, { skip, timeout: 600_000 }, async (t) => {
    const [archive] = await Promise.all(images.map(imageArchive))
    const { args, remove } = isolated(identity, new URL('./applications-cases.js', import.meta.url), { ARCHIVES: dirname(archive) })
    t.teardown(remove)
    await t.spawn('unshare', args, { timeout: 600_000 }, 'cases')
  })
