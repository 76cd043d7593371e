/** The metrics ports in the pod network of a cluster that an ordinary user started. The cases are in port-cases.ts. */
import t from 'tap'
import { noKubectl } from '../../support/kubectl.js'
import { isolated, missingForOci } from '../../support/oci.js'

const timeout = 300_000
t.setTimeout(timeout)
t.test('pods can scrape the metrics ports of a rootless cluster', { skip: missingForOci() || noKubectl(), timeout }, async (t) => {
  const { args, remove } = isolated('single-uid', new URL('./port-cases.js', import.meta.url))
  t.teardown(remove)
  await t.spawn('unshare', args, { timeout }, 'cases')
})
