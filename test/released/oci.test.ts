/** An `oci` data directory of commit 3b4467b runs its pods again, with their volumes and logs. */
import { execFileSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import t from 'tap'
import { openImageStore } from '../../src/library/index.js'
import { startCluster, until } from '../support/cluster.js'
import { buildImage } from '../support/image-builder.js'
import { baseLayer } from '../support/image-recipes.js'
import { importImage } from '../support/image-store.js'
import { enterOwnNetwork } from '../support/own-network.js'
import { lastingPart, unpack } from './unpack.js'

await enterOwnNetwork({ tools: ['nft', 'crun', 'busybox'] })
t.setTimeout(290_000)

// The files were written in /var/cache/troupe, so this is a directory that was moved before the upgrade. Only this test sees the mount.
const dir = '/var/cache/moved'
execFileSync('mount', ['-t', 'tmpfs', 'none', '/var/cache'])
mkdirSync(dir)
const { json } = unpack('3b4467b-oci', { dir })

Object.assign(process.env, { TROUPE_IMAGE_DIR: `${dir}/images`, TROUPE_REGISTRY_MIRRORS: '*=off' })
const images = await openImageStore()
await importImage(images, await buildImage([baseLayer()]), 'busybox:latest')
await images.close()

t.test('the pods run again', { timeout: 280_000 }, async (t) => {
  const { client, waitFor } = await startCluster(t, { dataDir: `${dir}/data`, runtime: 'oci', nodes: 1, replicas: 1 })
  await waitFor('pod/web', ({ status }) => status.containerStatuses.every((one) => one.ready && one.restartCount === 1), {
    timeoutMs: 120_000,
  })
  for (const object of json('objects.json')) t.has(lastingPart(await client.get(object)), lastingPart(object), object.kind)

  const inPod = async (script: string): Promise<string> => (await client.exec('pod/web', ['sh', '-c', script])).stdout
  t.equal(
    await until('the Service responds', async () => (await inPod('wget -qO- web.default.svc.cluster.local')) || undefined),
    'durable\n',
  )
  t.equal(await inPod('cat /claim/starts /claim/link; stat -c %a /claim/index.html'), 'start\nstart\ndurable\n640\n', 'the claim')
  t.equal(await inPod('cat /scratch/file /settings/colour /password/value'), 'temporary\nredexample', 'the other volumes')
  t.equal(await client.logs('pod/web', { previous: true }), 'run 1\n')
  t.equal(await client.logs('pod/done'), 'finished\n')
  t.has((await client.get('pod/done')).status, { phase: 'Succeeded', containerStatuses: [{ restartCount: 0 }] }, 'a finished pod stays so')
})
