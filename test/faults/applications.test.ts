/** The guide's etcd and Redis examples and the probes in the cluster, on real containers. The cases are in applications-cases.ts. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { buildImage, ociArchiveOf } from '../support/image-builder.js'
import { withLibraries } from '../support/image-recipes.js'
import { imageArchive, missingForImages, missingPrograms } from '../support/images.js'
import { noKubectl } from '../support/kubectl.js'
import { isolated, missingForOci } from '../support/oci.js'

const timeout = 900_000
const skip = missingForOci() || missingForImages(['redis']) || missingPrograms({ '/usr/bin/etcd': 'etcd-server' }) || noKubectl()

t.setTimeout(timeout)
t.test('applications', { skip, timeout }, async (t) => {
  const etcd = join(t.testdir(), 'etcd.tar')
  const image = await buildImage([withLibraries('/usr/bin/etcd')], { config: { Env: ['PATH=/usr/bin'] } })
  writeFileSync(etcd, await ociArchiveOf(image, ['quay.io/coreos/etcd:v3.4.23']))
  const archives = { ETCD_ARCHIVE: etcd, REDIS_ARCHIVE: await imageArchive('redis') }
  const { args, remove } = isolated('root', new URL('./applications-cases.js', import.meta.url), archives)
  t.teardown(remove)
  await t.spawn('unshare', args, { timeout }, 'cases')
})

t.test('PostgreSQL', { skip: missingForOci() || missingForImages(['postgres']) || noKubectl(), timeout }, async (t) => {
  const archives = { POSTGRES_ARCHIVE: await imageArchive('postgres') }
  const { args, remove } = isolated('root', new URL('./postgres-client-cases.js', import.meta.url), archives)
  t.teardown(remove)
  await t.spawn('unshare', args, { timeout }, 'cases')
})
