/**
 * Generated images give the same files as in containerd. Its two snapshotters disagree on some layers, for example on an entry below a
 * lower layer's symbolic link, and each refuses some that the other unpacks. Troupe must unpack what either does, and agree with one.
 */
import { mkdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { isDeepStrictEqual } from 'node:util'
import t from 'tap'
import { chainIdsOf } from '../../../src/kubernetes/images/drivers/files.js'
import { openImageStore } from '../../../src/kubernetes/images/drivers/store.js'
import { missingContainerd, startContainerd } from '../../support/containerd.js'
import { enterHostNetwork, startHost } from '../../support/hosts.js'
import { buildImage, digestOf, ociArchiveOf } from '../../support/image-builder.js'
import { describeCommand, missingPython, rawTars } from '../../support/layer-tools.js'
import { compressions, endings, generateImages } from './layer-generator.js'

await enterHostNetwork(missingContainerd || missingPython)
t.setTimeout(500_000)

const seed = Number(process.env['TROUPE_SEED'] ?? 1)
const count = Number(process.env['TROUPE_IMAGES'] ?? 40)
const views = ['native', 'overlayfs', 'flattened', 'layered']
const startedAt = Date.now()

/** containerd leaves the current time on a directory that it wrote into, unless the layer also has an entry for it. */
function agrees(ours, theirs): boolean {
  if (theirs === 'stray whiteout') return ours === undefined
  const isUnset = theirs?.mode.startsWith('0o4') && theirs.mtimeMs > startedAt - 1000 && theirs.mtimeMs < Date.now() + 1000
  return isDeepStrictEqual(ours, isUnset ? { ...theirs, mtimeMs: ours?.mtimeMs } : theirs)
}

t.test(`${count} images of seed ${seed}`, { timeout: 500_000 }, async (t) => {
  const host = await startHost('layers')
  t.teardown(() => host.kill())
  await startContainerd(host)
  const store = openImageStore({ dir: join(host.dir, 'store'), env: {} })
  t.teardown(() => store.close())
  const images = generateImages(seed, count)
  const tars = rawTars(images.flatMap(({ layers }) => layers.map(({ format, entries }) => ({ format, entries }))))
  const refusals = new Map<number, string>()
  const roots: string[] = []

  for (const [index, { layers, compression }] of images.entries()) {
    const [name, dir] = [`registry.test/generated:${index}`, join(host.dir, String(index))]
    const ownTars = layers.map(({ ending }) => endings[ending](tars.shift()))
    const input = await ociArchiveOf(await buildImage(ownTars, { compress: compressions[compression] }), [name])
    const chainId = chainIdsOf(ownTars.map((tar) => ({ diffId: digestOf(tar) }))).at(-1)
    const script = [
      `cd ${dir}; cat >image.tar; for s in native overlayfs; do`,
      '  ctr images import --snapshotter $s image.tar || continue',
      `  mkdir $s; ctr snapshots --snapshotter $s view --target $s view-${index} ${chainId} >mount.sh; . ./mount.sh`,
      'done',
    ]
    mkdirSync(join(dir, 'empty'), { recursive: true })
    try {
      await store.import(Readable.from([input]))
      const lowers = [...(await store.acquireLayers(name)).layers, 'empty']
      script.push(`mkdir layered; mount -t overlay -o lowerdir=${lowers.join(':')} overlay layered`)
      symlinkSync((await store.acquire(name)).rootfs, join(dir, 'flattened'))
    } catch (error) {
      if (error.code !== 'InvalidImage') throw error
      refusals.set(index, error.message)
    }
    await host.ok(script.join('\n'), { input })
    roots.push(...views.map((view) => `${dir}/${view}/.`))
  }

  const trees = JSON.parse(await host.ok(describeCommand(roots)))
  let compared = 0
  for (const [index, { layers }] of images.entries()) {
    const [native, overlayfs, flattened, layered] = trees.splice(0, views.length)
    if (!isDeepStrictEqual(layered, flattened))
      t.strictSame(layered, flattened, `image ${index}: overlayfs shows the flattened tree`, { layers })
    const references = [native, overlayfs].filter(Boolean)
    if (references.length === 0) continue
    compared++
    if (!flattened) t.fail(`image ${index} was refused: ${refusals.get(index)}`, { layers })
    const paths = flattened ? [...new Set([flattened, ...references].flatMap(Object.keys))] : []
    const path = paths.find((path) => !references.some((tree) => agrees(flattened[path], tree[path])))
    if (path)
      t.fail(`image ${index}: ${path} differs`, { ours: flattened[path], native: native?.[path], overlayfs: overlayfs?.[path], layers })
  }
  t.ok(compared > count / 2, `containerd unpacked ${compared} images`)
})
