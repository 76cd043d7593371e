/** Admission policies also apply to requests that store nothing, even when no webhook is registered. */
import t from 'tap'
import { createExtensionFixture, until } from '../../support/extension-fixture.js'

t.test('a policy can deny CONNECT requests, but not access reviews', async (t) => {
  const fixture = await createExtensionFixture()
  t.teardown(() => fixture.close())
  const { must, ask } = fixture
  const registration = '/apis/admissionregistration.k8s.io/v1'
  const rule = (operation: string, group: string, resource: string) => ({
    operations: [operation],
    apiGroups: [group],
    apiVersions: ['v1'],
    resources: [resource],
  })
  await must(201, 'POST', `${registration}/validatingadmissionpolicies`, {
    metadata: { name: 'quiet' },
    spec: {
      matchConstraints: {
        resourceRules: [rule('CONNECT', '', 'pods/attach'), rule('CREATE', 'authorization.k8s.io', 'selfsubjectaccessreviews')],
      },
      validations: [{ expression: 'false', message: 'not now' }],
    },
  })
  await must(201, 'POST', `${registration}/validatingadmissionpolicybindings`, {
    metadata: { name: 'quiet' },
    spec: { policyName: 'quiet', validationActions: ['Deny'] },
  })
  const review = { spec: { nonResourceAttributes: { path: '/', verb: 'get' } } }
  const refused = await until(
    () => ask('POST', '/api/v1/namespaces/default/pods/none/attach?stdout=true'),
    ({ status }) => status === 422,
  )
  t.match(refused.body.message, /denied request: not now$/)
  t.equal((await ask('POST', '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews', review)).status, 201)
})
