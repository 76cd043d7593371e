/** Validation and field-level authorization in resource.k8s.io, with kube-apiserver 1.36's messages. */
import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import t from 'tap'
import { disabledTables } from '../../../src/kubernetes/api/generated/disabled.js'
import { builtinRegistry } from '../../../src/kubernetes/api/registry.js'
import type { Authorizer } from '../../../src/kubernetes/apiserver/authz/authorizer.js'
import { createAuthorizer } from '../../../src/kubernetes/apiserver/authz/rbac.js'
import type { User } from '../../../src/kubernetes/apiserver/pipeline/request.js'
import { messagesOf, sectionsOf } from '../../support/recorded.js'
import { createResourceHarness, patchHeaders } from '../../support/resource-harness.js'

const registry = () => builtinRegistry({ apisOn: Object.keys(disabledTables) })
const recorded = sectionsOf(readFileSync(resolve(import.meta.dirname, '../../../../test/kubernetes/apiserver/devices.jsonl'), 'utf8'))

t.test("validation errors match upstream's", async (t) => {
  const harness = await createResourceHarness({ registry: registry() })
  for (const { section, cases } of recorded) t.strictSame(await messagesOf(harness.ask, section, cases), cases, section.title)
  harness.stop()
})

t.test("writing a claim's admin access, allocation or device status needs extra permissions", async (t) => {
  let authorize: Authorizer['authorize'] = () => ({ allowed: true, reason: '' })
  const harness = await createResourceHarness({ decide: (attributes) => authorize(attributes) })
  authorize = createAuthorizer(harness.resources.lookup).authorize
  const group = '/apis/resource.k8s.io/v1/namespaces/default'
  const claims = `${group}/resourceclaims`
  const rbac = '/apis/rbac.authorization.k8s.io/v1'
  const may = async (name: string, resource: string, verb: string, resourceNames: string[]): Promise<void> => {
    const rules = [{ apiGroups: ['resource.k8s.io'], resources: [resource], verbs: [verb], resourceNames }]
    await harness.must(201, 'POST', `${rbac}/clusterroles`, { metadata: { name: verb }, rules })
    const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: verb }
    const subjects = [{ apiGroup: 'rbac.authorization.k8s.io', kind: 'User', name }]
    await harness.must(201, 'POST', `${rbac}/clusterrolebindings`, { metadata: { name: verb }, roleRef, subjects })
  }
  const label = (value: string) => ({ metadata: { labels: { 'resource.kubernetes.io/admin-access': value } } })
  const errorOf = async (method: string, path: string, body: object, user: User): Promise<string> => {
    const { code, body: response } = await harness.ask(method, path, body, { user, ...(method === 'PATCH' ? patchHeaders('merge') : {}) })
    return code < 300 ? '' : String(response.message).replace(/^.*? is invalid: /s, '')
  }
  const writer: User = { name: 'writer', groups: [] }
  const admin = { devices: { requests: [{ name: 'one', exactly: { deviceClassName: 'gpu', adminAccess: true } }] } }
  const needsLabel =
    'spec.devices.requests[0].adminAccess: Forbidden: admin access to devices requires the `resource.kubernetes.io/admin-access: true` label on the containing namespace'
  t.equal(await errorOf('POST', claims, { metadata: { name: 'a' }, spec: admin }, writer), needsLabel)
  t.equal(await errorOf('POST', `${group}/resourceclaimtemplates`, { metadata: { name: 'a' }, spec: { spec: admin } }, writer), needsLabel)
  await harness.must(200, 'PATCH', '/api/v1/namespaces/default', label('true'), patchHeaders('merge'))
  t.equal(await errorOf('POST', claims, { metadata: { name: 'a' }, spec: admin }, writer), '')
  await harness.must(200, 'PATCH', '/api/v1/namespaces/default', label('false'), patchHeaders('merge'))

  const result = { request: 'one', driver: 'gpu.example.com', pool: 'p', device: 'd' }
  const nodeSelector = { nodeSelectorTerms: [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: ['n'] }] }] }
  const allocation = (more: object = {}) => ({ status: { allocation: { devices: { results: [{ ...result, ...more }] }, nodeSelector } } })
  const status = `${claims}/a/status`
  t.equal(
    await errorOf('PATCH', status, allocation(), writer),
    'status.allocation: Forbidden: changing status.allocation or status.reservedFor requires resource="resourceclaims/binding", verb="patch" permission: resourceclaims.resource.k8s.io is forbidden: User "writer" cannot patch resource "resourceclaims/binding" in API group "resource.k8s.io" at the cluster scope',
  )
  await may('writer', 'resourceclaims/binding', 'patch', [])
  t.match(
    await errorOf('PATCH', status, allocation({ adminAccess: true }), writer),
    /^status.allocation.devices.results\[0\].adminAccess: Forbidden/,
  )
  t.equal(await errorOf('PATCH', status, allocation(), writer), '')

  const of = (driver: string) => ({ status: { devices: [{ driver, pool: 'p', device: 'd' }] } })
  const driverOn = (node: string): User => ({
    name: 'system:serviceaccount:default:driver',
    groups: [],
    extra: { 'authentication.kubernetes.io/node-name': [node] },
  })
  const needs = (verbs: string, user: string, verb: string): string =>
    `status.devices: Forbidden: changing status.devices requires resource="resourceclaims/driver", verb="[${verbs}]" permission: resourceclaims.resource.k8s.io "gpu.example.com" is forbidden: User "${user}" cannot ${verb} resource "resourceclaims/driver" in API group "resource.k8s.io" in the namespace "default"`
  t.equal(await errorOf('PATCH', status, of('gpu.example.com'), writer), needs('arbitrary-node:patch', 'writer', 'arbitrary-node:patch'))
  const { name } = driverOn('n')
  const both = 'associated-node:patch arbitrary-node:patch'
  t.equal(await errorOf('PATCH', status, of('gpu.example.com'), driverOn('n')), needs(both, name, 'associated-node:patch'))
  await may(name, 'resourceclaims/driver', 'associated-node:patch', ['gpu.example.com'])
  t.match(await errorOf('PATCH', status, of('gpu.example.com'), driverOn('m')), /cannot arbitrary-node:patch/, 'a driver on another node')
  t.match(
    await errorOf('PATCH', status, of('other.example.com'), driverOn('n')),
    /^\[?status.devices: Forbidden/,
    "another driver's devices",
  )
  t.equal(await errorOf('PATCH', status, of('gpu.example.com'), driverOn('n')), '')

  await harness.must(200, 'PATCH', `${claims}/a`, { metadata: { finalizers: ['a/b'] } }, patchHeaders('merge'))
  await harness.must(200, 'DELETE', `${claims}/a`)
  const late = 'new entries may not be added while `deallocationRequested` or `deletionTimestamp` are set'
  const users = { status: { reservedFor: [{ resource: 'pods', name: 'p', uid: 'u' }] } }
  t.equal(await errorOf('PATCH', status, users, writer), `status.reservedFor: Forbidden: ${late}`)
  harness.stop()
})
