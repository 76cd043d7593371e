/** The OCI runtime's port under each engine and kind of user. The cases are in runtime-cases.ts; OCI_CASE=/name/ selects among them. */
import t from 'tap'
import { isolated, missingForOci } from '../../support/oci.js'

t.setTimeout(900_000)
for (const engine of ['crun', 'runc'])
  for (const identity of ['root', 'subuids', 'single-uid'] as const)
    t.test(`${engine}, ${identity}`, { skip: missingForOci(), timeout: 300_000 }, async (t) => {
      const env = { TROUPE_OCI_ENGINE: engine, IDENTITY: identity, TAP_GREP: process.env.OCI_CASE ?? '/./' }
      const { args, remove } = isolated(identity, new URL('./runtime-cases.js', import.meta.url), env)
      t.teardown(remove)
      await t.spawn('unshare', args, { timeout: 300_000 }, 'cases')
    })
