/** The sig-api-machinery conformance tests for ValidatingAdmissionPolicy (test/e2e/apimachinery/validatingadmissionpolicy.go). */
import t from 'tap'
import type {
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicySpec,
  Validation,
} from '../../../src/kubernetes/api/types/admissionregistration-v1.js'
import { resourceType, validatingAdmissionPolicies } from '../../../src/kubernetes/client/resources.js'
import { conditionOf, definitionOf } from '../../support/definitions.js'
import { deployment, deploymentsPath, enact, policyHarness, rulesFor } from '../../support/policies.js'
import { withWorkload } from '../../support/workload-harness.js'
import { checkPolicyApi } from './admission-policy-api.js'

const matchConstraints = rulesFor('apps', 'deployments')
const definitions = resourceType('apiextensions.k8s.io/v1', 'customresourcedefinitions', 'CustomResourceDefinition', false)
const replicaSets = deploymentsPath.replace('deployments', 'replicasets')

t.test('ValidatingAdmissionPolicy: a Deployment is validated as the policy says', async (t) => {
  const harness = await policyHarness()
  await enact(harness, 'validating', 'replicas', {
    matchConstraints,
    validations: [
      { expression: 'object.spec.replicas > 1', messageExpression: "'wants replicas > 1, got ' + object.spec.replicas" },
      { expression: "namespaceObject.metadata.name == 'marked'", message: 'Internal error! Other namespace should not be allowed.' },
    ],
  })
  t.match(await harness.must(422, 'POST', deploymentsPath, deployment('marker', 1)), {
    reason: 'Invalid',
    message: /replicas' denied request/,
  })
  await harness.must(201, 'POST', deploymentsPath, deployment('replicated', 2))
  await harness.must(201, 'POST', replicaSets, deployment('single', 1))
  await harness.must(201, 'POST', '/apis/apps/v1/namespaces/default/deployments', deployment('elsewhere', 1))
})

t.test('ValidatingAdmissionPolicy: expressions refer to variables', async () => {
  const harness = await policyHarness()
  await enact(harness, 'validating', 'odd', {
    matchConstraints,
    variables: [
      { name: 'replicas', expression: 'object.spec.replicas' },
      { name: 'oddReplicas', expression: 'variables.replicas % 2 == 1' },
    ],
    validations: [{ expression: 'variables.replicas > 1' }, { expression: 'variables.oddReplicas' }],
  })
  await harness.must(422, 'POST', deploymentsPath, deployment('marker', 1))
  await harness.must(422, 'POST', deploymentsPath, deployment('even', 2))
  await harness.must(201, 'POST', deploymentsPath, deployment('replicated', 3))
  await harness.must(201, 'POST', replicaSets, deployment('single', 1))
})

t.test('ValidatingAdmissionPolicy API: discovery, all verbs, status', (t) => {
  const spec = { matchConstraints, validations: [{ expression: 'object.spec.replicas <= 100' }] }
  return checkPolicyApi(t, 'validatingadmissionpolicies', spec, { field: 'failurePolicy', values: ['Fail', 'Ignore'] }, ['status'])
})

t.test('ValidatingadmissionPolicyBinding API: discovery, all verbs', (t) => {
  const spec = { policyName: 'none', validationActions: ['Deny'] }
  return checkPolicyApi(t, 'validatingadmissionpolicybindings', spec, { field: 'policyName', values: ['none', 'other'] })
})

t.test('ValidatingAdmissionPolicy: expressions are type checked', async (t) => {
  const spec = (apiGroup: string, resource: string, validations: Validation[]): ValidatingAdmissionPolicySpec => ({
    matchConstraints: rulesFor(apiGroup, resource, ['CREATE']),
    validations,
  })
  await withWorkload({ controllers: ['validatingadmissionpolicy-status-controller'] }, async ({ client, until }) => {
    const checked = async (name: string, made: ValidatingAdmissionPolicySpec) => {
      const { apiVersion, kind } = { apiVersion: 'admissionregistration.k8s.io/v1', kind: 'ValidatingAdmissionPolicy' }
      await client.create(validatingAdmissionPolicies, { apiVersion, kind, metadata: { name }, spec: made })
      let found: ValidatingAdmissionPolicy | undefined
      await until('types are checked', async () => {
        found = await client.get(validatingAdmissionPolicies, name)
        return found.status?.typeChecking !== undefined
      })
      return found?.status?.typeChecking?.expressionWarnings ?? []
    }
    const confused = { expression: "object.spec.replicas > '1'", messageExpression: "'wants replicas > 1, got ' + object.spec.replicas" }
    t.same(await checked('correct', spec('apps', 'deployments', [{ expression: 'object.spec.replicas > 1' }])), [])
    t.match(await checked('confused', spec('apps', 'deployments', [confused])), [
      { fieldRef: 'spec.validations[0].expression', warning: "found no matching overload for '_>_' applied to '(int, string)'" },
      { fieldRef: 'spec.validations[0].messageExpression', warning: "found no matching overload for '_+_' applied to '(string, int)'" },
    ])
    const definition = definitionOf({ plural: 'crontabs', kind: 'CronTab', scope: 'Namespaced', spec: { replicas: { type: 'integer' } } })
    await client.create(definitions, definition)
    await until(
      'the kind is there',
      async () => conditionOf(await client.get(definitions, definition.metadata.name), 'Established') === 'True',
    )
    const unknown = { expression: 'object.spec.maxRetries < 10' }
    t.match(await checked('custom', spec('example.com', 'crontabs', [{ expression: confused.expression }, unknown])), [
      { fieldRef: 'spec.validations[0].expression', warning: "found no matching overload for '_>_' applied to '(int, string)'" },
      { fieldRef: 'spec.validations[1].expression', warning: "undefined field 'maxRetries'" },
    ])
  })
})
