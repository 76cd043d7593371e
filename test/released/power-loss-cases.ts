/** Run by power-loss.test.ts, as root in its own network and mount namespaces. Loop devices do not work in a user namespace. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, rmSync } from 'node:fs'
import t from 'tap'
import { findTool } from '../../src/base/machine/host-tools.js'
import { openImageStore } from '../../src/library/index.js'
import { outputOf } from '../faults/power-support.js'
import { startCluster } from '../support/cluster.js'
import { buildImage } from '../support/image-builder.js'
import { baseLayer } from '../support/image-recipes.js'
import { importImage } from '../support/image-store.js'
import { eventOf, volumesIn } from '../support/moved-data.js'
import { lastingPart, unpack } from './unpack.js'

// The files were written in /var/cache/troupe, so this is a directory that was moved before the upgrade. Only this test sees the mount.
const dir = '/var/cache/moved'
execFileSync(findTool('mount'), ['-t', 'tmpfs', 'none', '/var/cache'])
mkdirSync(dir)
const { json } = unpack('86567b78-power-loss', { dir })

const images = await openImageStore()
await importImage(images, await buildImage([baseLayer()]), 'busybox:latest')
await images.close()

t.test('the pods read their volumes', { timeout: 380_000 }, async (t) => {
  const cluster = await startCluster(t, { dataDir: `${dir}/data`, runtime: 'oci', nodes: 2, replicas: 1 })
  const numbers = Array.from({ length: 2000 }, (_, i) => i + 1).join('\n')
  // The volume "stopped" was unmounted. The volume "cut" lost power after an unsynced append to /data/name, and needs its journal.
  for (const pod of ['stopped', 'cut']) {
    t.equal(await outputOf(cluster, pod, 'ls /data'), 'link\nname\nsub', pod)
    t.equal(await outputOf(cluster, pod, 'cat /data/name /data/link; stat -c %u:%g /data/name'), `${pod}\n${pod}\n1000:2000`)
    t.equal(await outputOf(cluster, pod, 'cat /sub/numbers'), numbers, 'its subPath')
  }
  for (const object of json('objects.json')) t.has(lastingPart(await cluster.client.get(object)), lastingPart(object), object.kind)

  await outputOf(cluster, 'stopped', 'echo synced >>/data/name; sync /data/name')
  const { id } = await cluster.chaos.inject({ type: 'power-loss', nodes: 'node-1' })
  t.equal(await cluster.chaos.heal(id), 1)
  t.equal(await outputOf(cluster, 'stopped', 'cat /data/name'), 'stopped\nsynced', 'a new write survives another power loss')

  await cluster.stop()
  for (const volume of volumesIn(`${dir}/data`)) rmSync(`${volume}/disk.img`)
  const again = await startCluster(t, { dataDir: `${dir}/data`, runtime: 'oci', nodes: 2, replicas: 1 })
  t.match(await eventOf(again, 'cut', 'FailedMount', 'disk.img'), 'does not exist', 'a disk that has gone is not made again')
})
