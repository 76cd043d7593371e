import t from 'tap'
import { isolated, missingForOci } from '../../support/oci.js'
import { missingRegistry } from '../../support/registry.js'

t.setTimeout(300_000)

t.test("an ordinary user's pods pull images", { skip: missingForOci() || missingRegistry, timeout: 300_000 }, async (t) => {
  const { args, remove } = isolated('subuids', new URL('./pods-cases.js', import.meta.url))
  t.teardown(remove)
  await t.spawn('unshare', args, { timeout: 300_000 }, 'cases')
})
