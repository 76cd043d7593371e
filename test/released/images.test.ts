/** The image stores of released commits open whole, and what they had unpacked is used as it is. */
import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { currentIdMapping } from '../../src/kubernetes/images/drivers/ownership.js'
import { readImageFile, resolveInImage } from '../../src/kubernetes/node/runtime/drivers/oci/image-files.js'
import { filesIn, temporaryStore } from '../support/image-store.js'
import { noFileModes } from '../support/platform.js'
import { unpack } from './unpack.js'

t.setTimeout(290_000)

/** The names of unpacked files end with the id mapping of root, who wrote them. Gives them this user's, and returns their roots. */
function adopt(folder: string): string[] {
  return (existsSync(folder) ? readdirSync(folder) : []).map((name) => {
    const own = join(folder, name.replace(/\w+$/, currentIdMapping().key))
    renameSync(join(folder, name), own)
    return join(own, 'root')
  })
}

const releases = { '3b4467b': ['unpacked', 'packed'], '0bc0581a': ['unpacked', 'layered', 'packed'] }

for (const [release, tags] of Object.entries(releases))
  t.test(`the store of ${release}`, { skip: noFileModes, timeout: 280_000 }, async (t) => {
    const { store, home } = temporaryStore(t)
    // Unpacked layers hold overlayfs whiteouts, which not every file system can store.
    const hasLayers = spawnSync('mknod', [join(home, 'whiteout'), 'c', '0', '0']).status === 0
    const { json } = unpack(`${release}-images`, { dir: home, exclude: hasLayers ? [] : ['store/layers/*'] })
    renameSync(join(home, 'store'), store.dir)
    const unpacked = ['rootfs', 'layers'].flatMap((folder) => adopt(join(store.dir, folder)))
    t.same(await store.list(), json('list.json'))
    for (const tag of tags) {
      const { layers, release } = await store.acquireLayers(`app:${tag}`)
      t.same(
        [readImageFile(layers, 'version'), readImageFile(layers, 'etc/base'), resolveInImage(layers, 'etc/gone')],
        [tag, 'base', undefined],
      )
      if (hasLayers)
        t.equal(
          layers.every((layer) => unpacked.includes(layer)),
          tag !== 'packed',
          'only a packed image is unpacked',
        )
      const lease = await store.acquire(`app:${tag}`)
      t.same(readdirSync(lease.rootfs, { recursive: true }).sort(), ['etc', 'etc/base', 'version'])
      await Promise.all([release(), lease.release()])
      // The next image shares its base layer.
      await store.remove(`app:${tag}`)
    }
    t.same(filesIn(store, 'blobs', 'listings', 'layers', 'rootfs', 'tmp'), [])
  })
