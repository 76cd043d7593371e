import t from 'tap'
import { emulatedPlatforms } from '../../../src/kubernetes/images/drivers/emulation.js'
import { hostArchitecture } from '../../../src/kubernetes/images/drivers/settings.js'
import { bestMatch, declaredPlatform } from '../../../src/kubernetes/images/platforms.js'
import { buildImage, buildIndex } from '../../support/image-builder.js'
import { importImage, temporaryStore } from '../../support/image-store.js'
import { noSpecialFiles } from '../../support/platform.js'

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

t.test("TROUPE_IMAGE_PLATFORM comes before the machine's own platform", { skip: noSpecialFiles }, async (t) => {
  const [own, foreign] = await Promise.all([buildImage([]), buildImage([], { architecture: 's390x' })])
  await t.rejects(importImage(temporaryStore(t).store, foreign, 'app:1'), {
    message: new RegExp(`set TROUPE_IMAGE_PLATFORM=linux/${hostArchitecture},.*linux/s390x$`),
  })
  const { store } = temporaryStore(t, { TROUPE_IMAGE_PLATFORM: 'linux/s390x' })
  t.equal((await importImage(store, buildIndex([own, foreign]), 'app:1')).platform, 'linux/s390x')
  t.equal((await importImage(store, own, 'app:2')).platform, `linux/${hostArchitecture}`)
  t.throws(() => temporaryStore(t, { TROUPE_IMAGE_PLATFORM: 'amd64' }), { code: 'InvalidOption', message: /linux\/ARCH/ })
})

t.test('an archive gives the best platform whose content it holds', { skip: noSpecialFiles }, async (t) => {
  const build = (architecture: string) => buildImage([[{ name: architecture }]], { architecture })
  const images = await Promise.all(['s390x', hostArchitecture, 'mips'].map(build))
  const [preferred, own, foreign] = images.map(({ root, blobs }) => [root, ...blobs])
  const importOnly = (...blobs) =>
    importImage(temporaryStore(t, { TROUPE_IMAGE_PLATFORM: 'linux/s390x' }).store, { ...buildIndex(images), blobs }, 'app:1')
  for (const absent of preferred)
    t.equal((await importOnly(...own, ...preferred.filter((blob) => blob !== absent))).platform, `linux/${hostArchitecture}`)
  await t.rejects(importOnly(...foreign), { code: 'UnsupportedPlatform', message: /built for linux\/mips, but/ })
  await t.rejects(importOnly(), { code: 'InvalidImage', message: /is missing from the archive/ })
})

t.test('the other common architecture is accepted only with an emulator that works in containers', async (t) => {
  const rosetta = 'enabled\ninterpreter /mnt/rosetta\nflags: OCF\noffset 0\nmagic 7f454c4602010100000000000000000002003e00\n'
  const list = (entry: string, status = 'enabled\n') => ({ status, entry })
  const unusable = { off: list(rosetta, 'disabled\n'), disabled: list(rosetta.replace('en', 'dis')), lazy: list(rosetta.replace('F', '')) }
  const dir = t.testdir({ usable: list(rosetta), hidden: {}, ...unusable })
  t.same(emulatedPlatforms('arm64', false, `${dir}/usable`), ['linux/amd64'])
  t.same(emulatedPlatforms('arm64', true, `${dir}/hidden`), ['linux/amd64'])
  for (const name of ['usable', 'hidden']) t.same(emulatedPlatforms('amd64', true, `${dir}/${name}`), [], name)
  for (const name of [...Object.keys(unusable), 'hidden', 'absent']) t.same(emulatedPlatforms('arm64', false, `${dir}/${name}`), [], name)
})
