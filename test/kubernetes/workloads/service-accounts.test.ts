/**
 * Conformance tests for ServiceAccounts, access reviews and CertificateSigningRequests. Each test is named after the upstream test that it
 * follows.
 */
import t from 'tap'
import { selfSignedKeyPair } from '../../../src/base/pki/drivers/self-signed.js'
import {
  configMaps,
  pods,
  certificateSigningRequests as requests,
  resourceType,
  serviceAccounts,
  subjectAccessReviews,
} from '../../../src/kubernetes/client/resources.js'
import { createRequest } from '../../support/certificate-request.js'
import type { Loose } from '../../support/resource-harness.js'
import { playTests, podOf } from '../../support/simulated-cluster.js'
import { checkApi, update } from './api-operations.js'

t.setTimeout(120_000)

const namespace = 'default'
const tokenRequests = resourceType('authentication.k8s.io/v1', 'serviceaccounts', 'TokenRequest')
const tokenReviews = resourceType('authentication.k8s.io/v1', 'tokenreviews', 'TokenReview', false)
const localReviews = resourceType('authorization.k8s.io/v1', 'localsubjectaccessreviews', 'LocalSubjectAccessReview')

t.test('service accounts', async (t) => {
  const { request } = await createRequest('CN=e2e')
  await playTests(t, 'conformance/accounts', {
    'CertificateSigningRequest API': async (t, given) => {
      const { client, create, get, remove } = given
      const make = () => ({ spec: { request, signerName: 'example.com/e2e', usages: ['digital signature', 'client auth'] } })
      await checkApi(t, given, { resource: requests, make, subresources: ['approval', 'status'] })
      await create(requests, { ...make(), metadata: { name: 'csr' } })
      const condition = (type: string) => ({ type, status: 'True', reason: 'E2E', message: 'Set from an e2e test' })
      await update(given, requests, 'csr', (one) => Object.assign(one, { status: { conditions: [condition('Approved')] } }), 'approval')
      t.match((await client.get(requests, 'csr', { subresource: 'approval' })).status?.conditions, [condition('Approved')])
      await client.patch(requests, 'csr', 'merge', { metadata: { annotations: { patched: 'approval' } } }, { subresource: 'approval' })
      const certificate = btoa(selfSignedKeyPair('issued').certificate)
      await update(given, requests, 'csr', ({ status }) => Object.assign(status, { certificate }), 'status')
      t.equal((await get(requests, 'csr')).status.certificate, certificate)
      await client.patch(
        requests,
        'csr',
        'merge',
        { status: { conditions: [condition('Approved'), condition('E2E')] } },
        { subresource: 'status' },
      )
      t.match((await get(requests, 'csr')).status.conditions, [{ type: 'Approved' }, { type: 'E2E' }])
      await remove(requests, 'csr')
    },
    'ServiceAccount lifecycle test': (t, given) =>
      checkApi(t, given, { resource: serviceAccounts, make: () => ({ automountServiceAccountToken: false }), subresources: ['token'] }),
    'ServiceAccount, update a ServiceAccount': async (t, given) => {
      await given.create(serviceAccounts, { metadata: { name: 'sa' }, automountServiceAccountToken: false })
      await update(given, serviceAccounts, 'sa', (one) => Object.assign(one, { automountServiceAccountToken: true }))
      t.equal((await given.get(serviceAccounts, 'sa')).automountServiceAccountToken, true)
    },
    'ServiceAccount, create and review token': async (t, { client, create }) => {
      const object = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', metadata: {}, spec: {} }
      const core = { ...tokenRequests, group: '' }
      const { status } = (await client.create(core, object, { namespace, name: 'sa', subresource: 'token' })) as Loose
      t.ok(status.token)
      const review = await create(tokenReviews, { spec: { token: status.token } })
      t.match(review.status, { authenticated: true, user: { username: 'system:serviceaccount:default:sa' } })
      t.notOk(review.status.error)
    },
    'Service account tokens auto mount optionally': async (t, { create, remove }) => {
      for (const account of [undefined, true, false]) {
        const name = `mount-${account ?? 'nil'}`
        await create(serviceAccounts, { metadata: { name }, ...(account === undefined ? {} : { automountServiceAccountToken: account }) })
        for (const pod of [undefined, true, false]) {
          const spec = {
            serviceAccountName: name,
            schedulerName: 'nobody',
            ...(pod === undefined ? {} : { automountServiceAccountToken: pod }),
          }
          const made = await create(pods, podOf(`${name}-${pod ?? 'nil'}`, {}, spec))
          const mounts = (made.spec.containers[0].volumeMounts ?? []).map(({ mountPath }: Loose) => mountPath)
          t.same(mounts, (pod ?? account ?? true) ? ['/var/run/secrets/kubernetes.io/serviceaccount'] : [], made.metadata.name)
          await remove(pods, made.metadata.name)
        }
      }
    },
    'RootCA ConfigMap test': async (t, given) => {
      const { client, get, remove, settled } = given
      const name = 'kube-root-ca.crt'
      const { data, metadata } = await get(configMaps, name)
      t.ok(data['ca.crt'])
      await remove(configMaps, name)
      await settled(configMaps, name, 'made again', (one) => one.metadata.uid !== metadata.uid)
      await client.patch(configMaps, name, 'merge', { data: { 'ca.crt': '' } }, { namespace })
      t.same((await settled(configMaps, name, 'put right', (one) => one.data['ca.crt'] !== '')).data, data)
    },
    'SubjectReview, API Operations': async (t, { create }) => {
      const user = 'system:serviceaccount:default:sa'
      const resourceAttributes = { verb: 'list', resource: 'configmaps', namespace }
      t.equal((await create(subjectAccessReviews, { spec: { user, resourceAttributes } })).status.allowed, false)
      t.equal((await create(localReviews, { spec: { user, resourceAttributes } })).status.allowed, false)
      const admin = { user, groups: ['system:masters'], resourceAttributes }
      t.equal((await create(subjectAccessReviews, { spec: admin })).status.allowed, true)
      t.equal((await create(localReviews, { spec: admin })).status.allowed, true)
    },
  })
})
