/** The image that needs no registry, and the advice after a failed pull. test/docs/readme.test.ts runs the image. */
import { join } from 'node:path'
import t from 'tap'
import { withPullAdvice } from '../../../src/kubernetes/images/advice.js'
import { openImageStore } from '../../../src/kubernetes/images/drivers/store.js'
import { findImage } from '../../../src/kubernetes/node/runtime/images.js'
import { temporaryStore } from '../../support/image-store.js'
import { noSpecialFiles } from '../../support/platform.js'
import { troupe } from '../../support/troupe.js'

const dir = t.testdir()

t.test(
  'the built-in image is assembled once, under its own name only',
  { skip: process.platform !== 'linux' && 'it needs Linux' },
  async (t) => {
    const store = openImageStore({ dir: join(dir, 'store'), mirrors: '*=off' })
    t.teardown(() => store.close())
    const [first, second] = await Promise.all([
      store.pull('troupe.local/shell'),
      store.pull('troupe.local/shell:latest', { policy: 'Never' }),
    ])
    t.match(first, { id: second.id, repoTags: ['troupe.local/shell:latest'], imported: true, config: { cmd: ['sh'] } })
    await t.rejects(store.pull('busybox'), { code: 'RegistryUnavailable' })
    await t.rejects(store.pull('troupe.local/shell:2'), { code: 'ImageNotFound', message: /the only built-in image/ })
    t.equal((await store.list()).length, 1)
    await store.remove('troupe.local/shell')
    t.equal((await store.pull('troupe.local/shell')).id, first.id, 'the same programs give the same image')
  },
)

t.test('the process runtime stands in for it, but not for other images named shell', async (t) => {
  t.match(findImage('troupe.local/shell:latest'), { programs: ['sh'] })
  t.equal(findImage('example.com/shell'), undefined)
})

t.test('a failed pull names the ways out, and keeps its exit code', { skip: noSpecialFiles }, async (t) => {
  t.match(await troupe(['image', 'pull', 'redis:7'], { TROUPE_IMAGE_DIR: temporaryStore(t).store.dir, TROUPE_REGISTRY_MIRRORS: '*=off' }), {
    code: 5,
    stderr:
      /turns off pulls.*"docker save redis:7 \| troupe image import -".*MIRRORS.*HTTPS_PROXY.*CA_CERTS.*process and sim.*troupe doctor/,
  })
  t.equal(withPullAdvice(new Error('the disk is full'), 'redis'), 'the disk is full')
})
