/** The terminal and the logs of real containers, in Chromium. The cases are in container-cases.ts. */
import t from 'tap'
import { withoutChromium } from '../../support/dashboard.js'
import { isolated, missingForOci } from '../../support/oci.js'

const timeout = 280_000
t.setTimeout(timeout)
t.test('on the oci runtime', { skip: withoutChromium || missingForOci(), timeout }, async (t) => {
  const { TROUPE_CHROMIUM, TROUPE_SCREENSHOTS = '' } = process.env
  const env = { TROUPE_SCREENSHOTS, ...(TROUPE_CHROMIUM && { TROUPE_CHROMIUM }) }
  const { args, remove } = isolated('root', new URL('./container-cases.js', import.meta.url), env)
  t.teardown(remove)
  await t.spawn('unshare', args, { timeout }, 'cases')
})
