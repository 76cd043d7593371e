/** The test API with real containers, as an ordinary user. The cases are in test-api-cases.ts. */
import t from 'tap'
import { imageArchive, missingForImages } from '../../support/images.js'
import { isolated, missingForOci } from '../../support/oci.js'

const timeout = 300_000
t.setTimeout(2 * timeout)
for (const runtime of ['process', 'oci'])
  t.test(runtime, { skip: missingForOci() || missingForImages([]), timeout }, async (t) => {
    const env = { RUNTIME: runtime, ARCHIVE: await imageArchive('busybox') }
    const { args, remove } = isolated('single-uid', new URL('./test-api-cases.js', import.meta.url), env)
    t.teardown(remove)
    await t.spawn('unshare', args, { timeout }, 'cases')
  })
