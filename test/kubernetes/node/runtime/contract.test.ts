/** Runs the Runtime port's contract (contract-cases.ts) against each runtime, on a test host. */
import { fileURLToPath } from 'node:url'
import t from 'tap'
import { Parser } from 'tap-parser'
import { missingContainerd, startContainerd } from '../../../support/containerd.js'
import { enterHostNetwork, startHost } from '../../../support/hosts.js'

await enterHostNetwork(missingContainerd)
t.setTimeout(600_000)
const cases = fileURLToPath(new URL('./contract-cases.js', import.meta.url))

for (const runtime of ['process', 'oci', 'cri'])
  t.test(runtime, { timeout: 200_000 }, async (t) => {
    const host = await startHost(runtime)
    t.teardown(() => host.kill())
    if (runtime === 'cri') await startContainerd(host, { podCidr: '10.244.1.0/24' })
    const { code, stdout, stderr } = await host.run([process.execPath, cases], { env: { RUNTIME: runtime, TAP_TIMEOUT: '180' } })
    for (const [type, result] of Parser.parse(stdout, { flat: true }))
      if (type === 'assert') t.ok(result.ok, result.name, { ...result.diag })
    t.equal(code, 0, 'all cases ran', { stderr })
  })
