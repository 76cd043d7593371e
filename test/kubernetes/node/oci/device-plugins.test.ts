/** Device plugins on the oci runtime, without root. The cases are in device-plugins-cases.ts. */
import t from 'tap'
import { imageArchive, missingForImages } from '../../../support/images.js'
import { isolated, missingForOci } from '../../../support/oci.js'

t.setTimeout(300_000)
t.test('device plugins work without root', { skip: missingForOci() || missingForImages(['busybox']), timeout: 280_000 }, async (t) => {
  const cases = new URL('./device-plugins-cases.js', import.meta.url)
  const { args, remove } = isolated('subuids', cases, { ARCHIVE: await imageArchive('busybox') })
  t.teardown(remove)
  await t.spawn('unshare', args, { timeout: 280_000 }, 'cases')
})
