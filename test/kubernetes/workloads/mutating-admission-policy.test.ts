/** The sig-api-machinery conformance tests for MutatingAdmissionPolicy (test/e2e/apimachinery/mutatingadmissionpolicy.go). */
import t from 'tap'
import { deployment, deploymentsPath, enact, policyHarness, rulesFor } from '../../support/policies.js'
import { checkPolicyApi } from './admission-policy-api.js'

const matchConstraints = rulesFor('apps', 'deployments')
const applying = (expression: string) => ({
  matchConstraints,
  mutations: [{ patchType: 'ApplyConfiguration', applyConfiguration: { expression } }],
})

t.test('MutatingAdmissionPolicy: a Deployment is given annotations', async (t) => {
  const harness = await policyHarness()
  await enact(
    harness,
    'mutating',
    'annotate',
    applying(`
      Object{
        metadata: Object.metadata{
          annotations: {
            "mutated-by": "admission-policy"
          }
        }
      }`),
  )
  const made = await harness.must(201, 'POST', deploymentsPath, deployment('marker', 1))
  t.same(made.metadata.annotations, { 'mutated-by': 'admission-policy' })
})

t.test('MutatingAdmissionPolicy: a Deployment is mutated as the policy says', async (t) => {
  const harness = await policyHarness()
  await enact(harness, 'mutating', 'scale', applying('Object{spec: Object.spec{replicas: 1337}}'))
  t.equal((await harness.must(201, 'POST', deploymentsPath, deployment('marker', 1))).spec.replicas, 1337)
})

t.test('MutatingAdmissionPolicy API: discovery, all verbs', (t) => {
  const spec = { reinvocationPolicy: 'Never', ...applying('Object{spec: Object.spec{replicas: 100}}') }
  return checkPolicyApi(t, 'mutatingadmissionpolicies', spec, { field: 'reinvocationPolicy', values: ['Never', 'IfNeeded'] })
})

t.test('MutatingAdmissionPolicyBinding API: discovery, all verbs', (t) =>
  checkPolicyApi(t, 'mutatingadmissionpolicybindings', { policyName: 'none' }, { field: 'policyName', values: ['none', 'other'] }),
)
