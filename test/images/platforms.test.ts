import t from 'tap'
import { hostArchitecture } from '../../src/images/drivers/settings.js'
import { bestMatch, declaredPlatform } from '../../src/images/platforms.js'
import { buildImage, buildIndex } from '../support/image-builder.js'
import { importImage, temporaryStore } from '../support/image-store.js'

t.test('the preferred entry of an index', async (t) => {
  for (const [accepted, offered, expected] of [
    ['linux/amd64', 'linux/386 linux/amd64/v3 linux/amd64', 'linux/amd64'],
    ['linux/amd64', 'linux/arm64 windows/amd64 linux/i386', 'linux/i386'],
    ['linux/amd64', 'linux/amd64/v3 linux/amd64/v2', 'linux/amd64/v2'],
    ['linux/amd64/v3', 'linux/amd64 linux/amd64/v4 linux/amd64/v2', 'linux/amd64/v2'],
    ['linux/arm64', 'linux/arm/v5 linux/arm/v7 linux/arm/v6', 'linux/arm/v7'],
    ['linux/arm64', 'linux/arm/v7 linux/aarch64/v8', 'linux/aarch64/v8'],
    ['linux/arm/v6', 'linux/arm linux/armel linux/arm64', 'linux/armel'],
    ['linux/x86_64,linux/arm64', 'linux/arm64 linux/amd64', 'linux/amd64'],
    ['linux/386', 'linux/amd64 unknown/unknown', undefined],
  ]) {
    const entries = offered.split(' ').map((text) => {
      const [os, architecture, variant] = text.split('/')
      return { text, platform: declaredPlatform({ os, architecture, variant }) }
    })
    t.equal(bestMatch(entries, accepted)?.text, expected, `${accepted} among ${offered}`)
  }
})

t.test("TROUPE_IMAGE_PLATFORM comes before the machine's own platform", async (t) => {
  const [own, foreign] = await Promise.all([buildImage([]), buildImage([], { architecture: 's390x' })])
  await t.rejects(importImage(temporaryStore(t).store, foreign, 'app:1'), { message: /set TROUPE_IMAGE_PLATFORM=linux\/s390x/ })
  const { store } = temporaryStore(t, { TROUPE_IMAGE_PLATFORM: 'linux/s390x' })
  t.equal((await importImage(store, buildIndex([own, foreign]), 'app:1')).platform, 'linux/s390x')
  t.equal((await importImage(store, own, 'app:2')).platform, `linux/${hostArchitecture}`)
  t.throws(() => temporaryStore(t, { TROUPE_IMAGE_PLATFORM: 'amd64' }), { code: 'InvalidOption', message: /linux\/ARCH/ })
})
