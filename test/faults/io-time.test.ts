/** I/O and clock faults in real containers. The cases are in io-time-cases.ts. */
import { rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { buildImage, ociArchiveOf } from '../support/image-builder.js'
import { baseLayer, withLibraries } from '../support/image-recipes.js'
import { missingPrograms } from '../support/images.js'
import { isolated, missingForOci } from '../support/oci.js'

const timeout = 600_000
t.setTimeout(2 * timeout)
const programs = { '/usr/bin/redis-server': 'redis-server', '/usr/bin/redis-cli': 'redis-server', '/usr/bin/etcd': 'etcd-server' }
const skip = missingForOci() || missingPrograms(programs) || (process.arch !== 'x64' && 'the tracer needs x86-64')
const ARCHIVE = join(tmpdir(), `troupe-io-time-${process.pid}.tar`)
if (!skip) {
  const image = await buildImage([baseLayer(), withLibraries(...Object.keys(programs))], { config: { Env: ['PATH=/usr/bin:/bin'] } })
  writeFileSync(ARCHIVE, await ociArchiveOf(image, ['tools:1']))
  t.teardown(() => rmSync(ARCHIVE))
}

for (const identity of ['single-uid', 'root'])
  t.test(identity, { skip, timeout }, async (t) => {
    const { args, remove } = isolated(identity, new URL('./io-time-cases.js', import.meta.url), { ARCHIVE })
    t.teardown(remove)
    await t.spawn('unshare', args, { timeout }, 'cases')
  })
