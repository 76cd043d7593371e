/** Tests small differences between the API servers of Kubernetes 1.36 and 1.37. */
import t from 'tap'
import { podSpec } from '../../support/manifests.js'
import { createResourceHarness, patchHeaders } from '../../support/resource-harness.js'

const core = '/api/v1/namespaces/default'
const metadata = { name: 'a' }
const merge = patchHeaders('merge')

for (const kubernetesVersion of ['1.36', '1.37'])
  await t.test(kubernetesVersion, async (t) => {
    const isNewer = kubernetesVersion === '1.37'
    const server = await createResourceHarness({ gates: { kubernetesVersion }, settings: { admissionPluginsOff: ['ServiceAccount'] } })
    t.teardown(() => server.stop())
    const { must, ask } = server
    await must(201, 'POST', `${core}/pods`, { metadata, spec: podSpec() })

    await t.test("a binding's node name", async (t) => {
      const { code } = await ask('POST', `${core}/pods/a/binding?dryRun=All`, { metadata, target: { name: 'UPPER' } })
      t.equal(code, isNewer ? 500 : 201)
    })

    await t.test('a patch that is not JSON', async (t) => {
      t.match((await must(400, 'PATCH', `${core}/pods/a`, '{', merge)).message, isNewer ? 'invalid JSON patch' : 'error decoding patch')
    })

    await t.test('the cause of an eviction that an overfull budget forbids', async (t) => {
      const budgets = '/apis/policy/v1/namespaces/default/poddisruptionbudgets'
      const disruptedPods = Object.fromEntries(Array.from({ length: 2001 }, (_, i) => [`p${i}`, '2026-01-01T00:00:00Z']))
      await must(201, 'POST', budgets, { metadata, spec: { selector: {} } })
      await must(200, 'PATCH', `${budgets}/a/status`, { status: { observedGeneration: 1, disruptedPods } }, merge)
      await must(200, 'PATCH', `${core}/pods/a/status`, { status: { phase: 'Running' } }, merge)
      const { details } = await must(403, 'POST', `${core}/pods/a/eviction`, { metadata })
      t.equal(details.causes?.[0].reason, isNewer ? 'DisruptionBudget' : undefined)
    })

    await t.test('the number of audited policy failures', async (t) => {
      const prefix = '/apis/admissionregistration.k8s.io/v1/validatingadmission'
      const resourceRules = [{ apiGroups: [''], apiVersions: ['v1'], resources: ['secrets'], operations: ['CREATE'] }]
      const validations = Array.from({ length: 51 }, () => ({ expression: 'false' }))
      await must(201, 'POST', `${prefix}policies`, { metadata, spec: { matchConstraints: { resourceRules }, validations } })
      await must(201, 'POST', `${prefix}policybindings`, { metadata, spec: { policyName: 'a', validationActions: ['Audit'] } })
      await must(200, 'GET', `${prefix}policybindings`)
      const counts = []
      const annotate = (_, value) => counts.push(JSON.parse(value).length)
      await server.until(server.resources.handler({ ...server.call('POST', `${core}/secrets`, { metadata }), annotate }))
      t.same(counts, [isNewer ? 50 : 1])
    })
  })
