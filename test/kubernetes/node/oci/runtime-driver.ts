/** Runs runtime-cases.ts. OCI_CASE=/name/ selects among them. */
import t from 'tap'
import { type Identity, isolated, missingForOci } from '../../../support/oci.js'

export function testRuntimeCases(engine: string, identities: readonly Identity[]): void {
  t.setTimeout(900_000)
  for (const identity of identities)
    t.test(`${engine}, ${identity}`, { skip: missingForOci(), timeout: 300_000 }, async (t) => {
      const env = { TROUPE_OCI_ENGINE: engine, IDENTITY: identity, TAP_GREP: process.env.OCI_CASE ?? '/./' }
      const { args, remove } = isolated(identity, new URL('./runtime-cases.js', import.meta.url), env)
      t.teardown(remove)
      await t.spawn('unshare', args, { timeout: 300_000 }, 'cases')
    })
}
