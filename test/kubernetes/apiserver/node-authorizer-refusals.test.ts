/** The limits of the Node authorizer: subresources, tokens, certificate requests and other nodes' Secrets. Reasons are upstream's. */
import t from 'tap'
import type { KubeObject } from '../../../src/kubernetes/api/meta/object.js'
import type { GroupResource } from '../../../src/kubernetes/api/meta/status.js'
import { createNodeAuthorizer } from '../../../src/kubernetes/apiserver/authz/node-authorizer.js'
import type { Change, Lookup } from '../../../src/kubernetes/apiserver/watch-cache/lookup.js'

const groups: Record<string, string> = {
  csinodes: 'storage.k8s.io',
  volumeattachments: 'storage.k8s.io',
  resourceclaims: 'resource.k8s.io',
  resourceslices: 'resource.k8s.io',
  podcertificaterequests: 'certificates.k8s.io',
}
const nodeRules = ['services', 'endpoints'].map((resource) => ({ verbs: ['get'], apiGroups: [''], resources: [resource] }))
const unrelated = "no relationship found between node 'n1' and this object"

/** A path is `resource/namespace/name/subresource`. Node n1 makes every request. */
function harness() {
  const objects = new Map<string, KubeObject>()
  const listeners = new Map<string, (change: Change) => void>()
  const authorize = createNodeAuthorizer({
    get: ({ resource }: GroupResource, namespace: string, name: string) => objects.get(`${resource}/${namespace}/${name}`),
    subscribe: ({ resource }: GroupResource, listener: (change: Change) => void) => listeners.set(resource, listener),
  } as unknown as Lookup)
  function change(type: Change['type'], path: string, spec: object, status: object = {}): void {
    const [resource = '', namespace = '', name = ''] = path.split('/')
    const object = { apiVersion: 'v1', kind: '', metadata: { name, namespace }, spec, status }
    if (type === 'DELETED') objects.delete(path)
    else objects.set(path, object)
    listeners.get(resource)?.({ type, object })
  }
  function check(verb: string, path: string, fieldSelector = ''): true | string | undefined {
    const [resource = '', namespace = '', name = '', subresource = ''] = path.split('/')
    const user = { name: 'system:node:n1', groups: ['system:nodes'] }
    const target = { group: groups[resource] ?? '', version: 'v1', resource, subresource, namespace, name }
    const decision = authorize({ user, verb, resource: target, fieldSelector }, nodeRules)
    return decision?.allowed || decision?.reason
  }
  const verbs = ['get', 'list', 'watch', 'create', 'update', 'patch', 'delete', 'deletecollection']
  const allowedVerbs = (path: string, fieldSelector = '') => verbs.filter((verb) => check(verb, path, fieldSelector) === true)
  return { change, check, allowedVerbs }
}

const podWithClaim = (nodeName: string, claimName: string) => ({ nodeName, volumes: [{ name: 'v', persistentVolumeClaim: { claimName } }] })

t.test('a node has only the verbs that a kubelet needs on each resource and subresource', async (t) => {
  const { change, allowedVerbs } = harness()
  change('ADDED', 'pods/ns/p', { ...podWithClaim('n1', 'c'), serviceAccountName: 'sa', imagePullSecrets: [{ name: 's' }] })
  for (const path of ['volumeattachments//a', 'resourceslices//s']) change('ADDED', path, { nodeName: 'n1' })
  const expected = {
    'nodes//n1': ['get', 'list', 'watch', 'create', 'update', 'patch'],
    'nodes//n1/status': ['update', 'patch'],
    'nodes//n1/proxy': [],
    'pods/ns/p': ['get', 'list', 'watch', 'create', 'delete'],
    'pods/ns/p/status': ['update', 'patch'],
    'pods/ns/p/eviction': ['create'],
    'pods/ns/p/exec': [],
    'secrets/ns/s': ['get', 'list', 'watch'],
    'secrets/ns/s/status': [],
    'serviceaccounts/ns/sa': ['get'],
    'serviceaccounts/ns/sa/token': ['create'],
    'persistentvolumeclaims/ns/c': ['get'],
    'persistentvolumeclaims/ns/c/status': ['update', 'patch'],
    'volumeattachments//a': ['get'],
    'volumeattachments//a/status': [],
    'csinodes//n1': ['get', 'create', 'update', 'patch', 'delete'],
    'csinodes//n1/status': [],
    'resourceslices//s': ['get', 'create', 'update', 'patch', 'delete'],
    'resourceslices//s/status': [],
    'endpoints/ns/e': ['get'],
    'namespaces//ns': [],
  }
  for (const [path, verbs] of Object.entries(expected)) t.strictSame(allowedVerbs(path), verbs, path)
})

t.test("a node can create tokens only for its Pods' ServiceAccounts", async (t) => {
  const { change, check } = harness()
  change('ADDED', 'pods/ns/mine', { nodeName: 'n1', serviceAccountName: 'mine' })
  change('ADDED', 'pods/ns/theirs', { nodeName: 'n2', serviceAccountName: 'theirs' })
  t.equal(check('create', 'serviceaccounts/ns/mine/token'), true)
  t.equal(check('create', 'serviceaccounts/ns/theirs/token'), unrelated)
  t.equal(check('create', 'serviceaccounts/other/mine/token'), unrelated)
  t.equal(check('create', 'serviceaccounts/ns/mine'), 'can only create token subresource of serviceaccount')
  t.equal(check('create', 'serviceaccounts/ns//token'), 'can only create tokens for individual service accounts')
  t.equal(check('get', 'serviceaccounts/ns/mine/token'), 'can only create tokens for individual service accounts')
})

t.test('a node can create PodCertificateRequests and read its own, but cannot issue them', async (t) => {
  const { change, check, allowedVerbs } = harness()
  const requests = 'podcertificaterequests/ns'
  change('ADDED', `${requests}/mine`, { nodeName: 'n1' })
  change('ADDED', `${requests}/theirs`, { nodeName: 'n2' })
  t.strictSame(allowedVerbs(`${requests}/mine`), ['get', 'create'])
  t.strictSame(allowedVerbs(`${requests}/mine/status`), [])
  t.strictSame(allowedVerbs(requests, 'spec.nodeName=n1'), ['list', 'watch', 'create'])
  for (const selector of ['', 'spec.nodeName=n2', 'spec.nodeName!=n1']) t.strictSame(allowedVerbs(requests, selector), ['create'], selector)
  t.equal(check('get', `${requests}/theirs`), unrelated)
  t.equal(check('get', requests), 'No Object name found')
})

t.test("a node can read a volume's Secret only while the volume is bound to a claim of one of its Pods", async (t) => {
  const { change, check } = harness()
  const volume = (claim: string, secret: string) => ({
    claimRef: { namespace: 'ns', name: claim },
    csi: { nodeStageSecretRef: { namespace: 'storage', name: secret } },
  })
  change('ADDED', 'pods/ns/mine', podWithClaim('n1', 'mine'))
  change('ADDED', 'pods/ns/theirs', podWithClaim('n2', 'theirs'))
  change('ADDED', 'persistentvolumes//a', volume('mine', 'a'))
  change('ADDED', 'persistentvolumes//b', volume('theirs', 'b'))
  t.equal(check('get', 'secrets/storage/a'), true)
  t.equal(check('get', 'secrets/storage/b'), unrelated)
  t.equal(check('get', 'persistentvolumes//b'), unrelated)
  change('MODIFIED', 'persistentvolumes//b', volume('theirs', 'a'))
  change('DELETED', 'persistentvolumes//b', volume('theirs', 'a'))
  t.equal(check('get', 'secrets/storage/a'), true, 'after another volume with the same Secret is deleted')
  change('DELETED', 'persistentvolumes//a', volume('mine', 'a'))
  t.equal(check('get', 'secrets/storage/a'), unrelated, 'after its own volume is deleted')
})

t.test('a node can read only the generated ResourceClaims that its Pod names', async (t) => {
  const { change, check } = harness()
  const resourceClaimStatuses = ['unused', 'used'].map((name) => ({ name, resourceClaimName: name }))
  change(
    'ADDED',
    'pods/ns/p',
    { nodeName: 'n1', resourceClaims: [{ name: 'used', resourceClaimTemplateName: 't' }] },
    { resourceClaimStatuses },
  )
  t.equal(check('get', 'resourceclaims/ns/used'), true)
  t.equal(check('get', 'resourceclaims/ns/unused'), unrelated)
})
