/** The Node authorizer: a kubelet can read its Node, its Pods and the objects that they reference. Denials have upstream's reasons. */
import t from 'tap'
import type { KubeObject } from '../../../src/kubernetes/api/meta/object.js'
import type { GroupResource } from '../../../src/kubernetes/api/meta/status.js'
import type { PolicyRule } from '../../../src/kubernetes/apiserver/authz/authorizer.js'
import { createNodeAuthorizer } from '../../../src/kubernetes/apiserver/authz/node-authorizer.js'
import type { Change, Lookup } from '../../../src/kubernetes/apiserver/watch-cache/lookup.js'
import { adminToken, createServerHarness } from '../../support/server-harness.js'

// biome-ignore lint/suspicious/noExplicitAny: objects are put together field by field
type Loose = any

function harness() {
  const objects = new Map<string, KubeObject>()
  const listeners = new Map<string, (change: Change) => void>()
  const keyOf = ({ group, resource }: GroupResource, namespace: string, name: string) => `${group}/${resource}/${namespace}/${name}`
  const lookup = {
    get: (resource: GroupResource, namespace: string, name: string) => objects.get(keyOf(resource, namespace, name)),
    subscribe: ({ resource }: GroupResource, listener: (change: Change) => void) => {
      listeners.set(resource, listener)
      return { cancel() {} }
    },
  } as unknown as Lookup
  const rules: PolicyRule[] = [{ verbs: ['get', 'list', 'watch'], apiGroups: [''], resources: ['services'] }]
  const authorize = createNodeAuthorizer(lookup)
  const change = (type: Change['type'], resource: string, namespace: string, name: string, rest: Loose = {}, group = ''): void => {
    const object = { apiVersion: 'v1', kind: '', ...rest, metadata: { ...rest.metadata, name, namespace } }
    if (type === 'DELETED') objects.delete(keyOf({ group, resource }, namespace, name))
    else objects.set(keyOf({ group, resource }, namespace, name), object)
    listeners.get(resource)?.({ type, object })
  }
  const check = (verb: string, path: string, { node = 'n1', fieldSelector = '', group = '' } = {}): string => {
    const [resource = '', namespace = '', name = '', subresource = ''] = path.split('/')
    const user = { name: `system:node:${node}`, groups: ['system:nodes'] }
    const attributes = { user, verb, resource: { group, version: 'v1', resource, subresource, namespace, name } }
    const decision = authorize(fieldSelector ? { ...attributes, fieldSelector } : attributes, rules)
    return decision?.allowed ? 'yes' : (decision?.reason ?? 'nobody')
  }
  return { judge: authorize, change, ask: check }
}

const unrelated = "no relationship found between node 'n1' and this object"

t.test('a node can read the objects that its Pod references, while the Pod exists', async (t) => {
  const { change, ask: check } = harness()
  const spec = {
    nodeName: 'n1',
    serviceAccountName: 'sa',
    imagePullSecrets: [{ name: 'pull' }],
    initContainers: [{ envFrom: [{ secretRef: { name: 'init' } }, { configMapRef: { name: 'init' } }] }],
    containers: [
      { env: [{ valueFrom: { secretKeyRef: { name: 'env' } } }, { valueFrom: { configMapKeyRef: { name: 'env' } } }, { name: 'plain' }] },
    ],
    ephemeralContainers: [{ envFrom: [{ secretRef: { name: 'debug' } }] }],
    volumes: [
      { name: 'a', secret: { secretName: 'volume' } },
      { name: 'b', configMap: { name: 'volume' } },
      { name: 'c', projected: { sources: [{ secret: { name: 'projected' } }, { configMap: { name: 'projected' } }] } },
      { name: 'd', csi: { nodePublishSecretRef: { name: 'csi' } } },
      { name: 'e', persistentVolumeClaim: { claimName: 'claim' } },
      { name: 'f', ephemeral: {} },
    ],
    resourceClaims: [{ name: 'r', resourceClaimName: 'devices' }],
  }
  change('ADDED', 'pods', 'ns', 'p', { spec: { ...spec, nodeName: undefined } })
  t.equal(check('get', 'secrets/ns/volume'), unrelated, 'before it is bound')
  change('MODIFIED', 'pods', 'ns', 'p', { spec })
  const secrets = ['pull', 'init', 'env', 'debug', 'volume', 'projected', 'csi'].map((name) => `secrets/ns/${name}`)
  const configMaps = ['init', 'env', 'volume', 'projected'].map((name) => `configmaps/ns/${name}`)
  const claims = ['claim', 'p-f'].map((name) => `persistentvolumeclaims/ns/${name}`)
  const all = [...secrets, ...configMaps, ...claims, 'serviceaccounts/ns/sa']
  for (const path of all) {
    t.equal(check('get', path), 'yes', path)
    t.equal(check('get', path, { node: 'n2' }), unrelated.replace('n1', 'n2'), `${path} from another node`)
  }
  t.equal(check('get', 'resourceclaims/ns/devices', { group: 'resource.k8s.io' }), 'yes')
  t.equal(check('watch', 'secrets/ns/volume'), 'yes')
  t.equal(check('get', 'secrets/other/volume'), unrelated)
  t.equal(check('list', 'secrets/ns'), 'No Object name found')
  t.equal(check('list', 'secrets'), 'can only read namespaced object of this type')
  t.equal(check('update', 'secrets/ns/volume'), 'can only read resources of this type')
  t.equal(check('create', 'serviceaccounts/ns/sa/token'), 'yes')
  t.equal(check('create', 'serviceaccounts/ns/other/token'), unrelated)
  t.equal(check('delete', 'serviceaccounts/ns/sa'), 'can only create tokens for individual service accounts')
  t.equal(check('patch', 'persistentvolumeclaims/ns/claim/status'), 'yes')
  t.equal(check('list', 'persistentvolumeclaims/ns'), 'can only get individual resources of this type')
  change('DELETED', 'pods', 'ns', 'p', { spec })
  for (const path of all) t.equal(check('get', path), unrelated, `${path} after the Pod is deleted`)
})

t.test("access follows the references of all the node's Pods as they change", async (t) => {
  const { change, ask: check } = harness()
  const spec = { nodeName: 'n1', containers: [], imagePullSecrets: [{ name: 's' }] }
  change('ADDED', 'pods', 'ns', 'a', { spec })
  change('ADDED', 'pods', 'ns', 'b', { spec })
  change('DELETED', 'pods', 'ns', 'a', { spec })
  t.equal(check('get', 'secrets/ns/s'), 'yes')
  change('MODIFIED', 'pods', 'ns', 'b', { metadata: { uid: 'another' }, spec: { ...spec, imagePullSecrets: [] } })
  t.equal(check('get', 'secrets/ns/s'), unrelated)
  change('ADDED', 'pods', 'ns', 'static', { metadata: { annotations: { 'kubernetes.io/config.mirror': 'x' } }, spec })
  t.equal(check('get', 'secrets/ns/s'), unrelated, 'a mirror Pod grants no access')
  const debug = [{ envFrom: [{ secretRef: { name: 's' } }] }]
  change('MODIFIED', 'pods', 'ns', 'b', {
    metadata: { uid: 'another' },
    spec: { ...spec, imagePullSecrets: [], ephemeralContainers: debug },
  })
  t.equal(check('get', 'secrets/ns/s'), 'yes', "an ephemeral container's reference")
  const claimed = { spec: { ...spec, resourceClaims: [{ name: 'r', resourceClaimTemplateName: 't' }] } }
  change('ADDED', 'pods', 'ns', 'c', claimed)
  const claim = (): string => check('get', 'resourceclaims/ns/made', { group: 'resource.k8s.io' })
  t.equal(claim(), unrelated)
  change('MODIFIED', 'pods', 'ns', 'c', { ...claimed, status: { resourceClaimStatuses: [{ name: 'r', resourceClaimName: 'made' }] } })
  t.equal(claim(), 'yes', 'a claim generated from a template')
})

t.test("a claim gives access to its volume and the volume's node Secrets", async (t) => {
  const { change, ask: check } = harness()
  const csi = {
    nodeStageSecretRef: { name: 'stage', namespace: 'storage' },
    controllerPublishSecretRef: { name: 'controller', namespace: 'storage' },
  }
  const volume = { spec: { claimRef: { namespace: 'ns', name: 'claim' }, csi } }
  change('ADDED', 'persistentvolumes', '', 'pv', volume)
  t.equal(check('get', 'persistentvolumes//pv'), unrelated)
  const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'claim' } }]
  change('ADDED', 'pods', 'ns', 'p', { spec: { nodeName: 'n1', containers: [], volumes } })
  t.equal(check('get', 'persistentvolumes//pv'), 'yes')
  t.equal(check('get', 'secrets/storage/stage'), 'yes')
  t.equal(check('get', 'secrets/storage/controller'), unrelated, 'a controller Secret is not for nodes')
  change('MODIFIED', 'persistentvolumes', '', 'pv', { spec: { csi } })
  t.equal(check('get', 'secrets/storage/stage'), unrelated)
  change('ADDED', 'volumeattachments', '', 'va', { spec: { nodeName: 'n1' } }, 'storage.k8s.io')
  t.equal(check('get', 'volumeattachments//va', { group: 'storage.k8s.io' }), 'yes')
  t.match(check('get', 'volumeattachments//va', { group: 'storage.k8s.io', node: 'n2' }), /no relationship/)
})

t.test('a node can access only its own Node, Pods, Lease, CSINode and ResourceSlices', async (t) => {
  const { change, ask: check } = harness()
  t.equal(check('get', 'nodes//n1'), 'yes')
  t.equal(check('watch', 'nodes//n1'), 'yes')
  t.equal(check('list', 'nodes'), "node 'n1' cannot read all nodes, only its own Node object")
  t.equal(check('get', 'nodes//n2'), "node 'n1' cannot read 'n2', only its own Node object")
  t.equal(check('patch', 'nodes//n1/status'), 'yes')
  t.equal(check('delete', 'nodes//n1'), '')
  change('ADDED', 'pods', 'ns', 'mine', { spec: { nodeName: 'n1' } })
  change('ADDED', 'pods', 'ns', 'theirs', { spec: { nodeName: 'n2' } })
  t.equal(check('get', 'pods/ns/mine'), 'yes')
  t.equal(check('get', 'pods/ns/theirs'), unrelated)
  t.equal(check('list', 'pods'), 'can only list/watch pods with spec.nodeName field selector')
  t.equal(check('list', 'pods', { fieldSelector: 'spec.nodeName=n1' }), 'yes')
  t.equal(check('watch', 'pods', { fieldSelector: 'status.phase!=Failed,spec.nodeName=n1' }), 'yes')
  for (const fieldSelector of ['spec.nodeName=n2', 'spec.nodeName!=n1', 'nonsense'])
    t.not(check('list', 'pods', { fieldSelector }), 'yes', fieldSelector)
  t.equal(check('update', 'pods/ns/mine'), '')
  t.equal(check('create', 'pods/ns/mine/eviction'), 'yes')
  t.equal(check('get', 'pods/ns/mine/log'), '')
  change('DELETED', 'pods', 'ns', 'mine', { spec: { nodeName: 'n1' } })
  change('ADDED', 'pods', 'ns', 'mine', { spec: { nodeName: 'n2' } })
  t.equal(check('get', 'pods/ns/mine'), 'yes', 'it can still get a Pod name that it recently had')
  const group = 'coordination.k8s.io'
  t.equal(check('update', 'leases/kube-node-lease/n1', { group }), 'yes')
  t.match(check('update', 'leases/kube-node-lease/n2', { group }), /can only access node lease with the same name/)
  t.match(check('get', 'leases/kube-system/n1', { group }), /can only access leases in the "kube-node-lease" system namespace/)
  t.equal(check('create', 'csinodes', { group: 'storage.k8s.io' }), 'yes')
  t.match(check('list', 'csinodes', { group: 'storage.k8s.io' }), /can only get, create, update, patch, or delete a CSINode/)
  t.equal(check('list', 'resourceslices', { group: 'resource.k8s.io', fieldSelector: 'spec.nodeName=n1' }), 'yes')
  t.match(check('list', 'resourceslices', { group: 'resource.k8s.io' }), /with nodeName field selector/)
  t.equal(check('list', 'services'), 'yes', 'the system:node rules apply to other resources')
  t.equal(check('get', 'services/ns/s', { node: '' }), 'unknown node for user "system:node:"')
})

t.test('the Node authorizer applies to HTTPS requests and access reviews', async (t) => {
  const harness = await createServerHarness({
    staticTokens: [{ token: 'kubelet', user: { name: 'system:node:n1', groups: ['system:nodes', 'system:authenticated'] } }],
  })
  t.teardown(() => harness.close())
  const check = (method: string, path: string, token: string, body?: object) =>
    harness.request(method, path, {
      as: 'nobody',
      headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
      ...(body ? { body: JSON.stringify(body) } : {}),
    })
  const secrets = '/api/v1/namespaces/default/secrets'
  for (const name of ['named', 'other']) await check('POST', secrets, adminToken, { metadata: { name } })
  const pod = {
    metadata: { name: 'p' },
    spec: { nodeName: 'n1', containers: [{ name: 'c', image: 'i' }], imagePullSecrets: [{ name: 'named' }] },
  }
  t.equal((await check('POST', '/api/v1/namespaces/default/pods', adminToken, pod)).status, 201)
  t.equal((await check('GET', `${secrets}/named`, 'kubelet')).status, 200)
  const refused = await check('GET', `${secrets}/other`, 'kubelet')
  t.equal(refused.status, 403)
  t.equal(
    refused.json.message,
    `secrets "other" is forbidden: User "system:node:n1" cannot get resource "secrets" in API group "" in the namespace "default": ${unrelated}`,
  )
  t.equal((await check('GET', '/api/v1/pods?fieldSelector=spec.nodeName%3Dn1', 'kubelet')).json.items.length, 1)
  t.equal((await check('GET', '/api/v1/pods', 'kubelet')).status, 403)
  const review = async (resourceAttributes: object): Promise<Loose> => {
    const path = '/apis/authorization.k8s.io/v1/subjectaccessreviews'
    const spec = {
      user: 'system:node:n1',
      groups: ['system:nodes'],
      resourceAttributes: { resource: 'pods', verb: 'list', ...resourceAttributes },
    }
    return (await check('POST', path, adminToken, { spec })).json
  }
  const requirements = [{ key: 'spec.nodeName', operator: 'In', values: ['n1'] }]
  t.strictSame((await review({ fieldSelector: { requirements } })).status, { allowed: true })
  t.strictSame((await review({ fieldSelector: { rawSelector: 'spec.nodeName=n1' } })).status, { allowed: true })
  t.strictSame((await review({})).status, { allowed: false, reason: 'can only list/watch pods with spec.nodeName field selector' })
  t.match(
    (await review({ fieldSelector: {} })).message,
    /fieldSelector\.requirements: Required value: when spec\.resourceAttributes\.fieldSelector is specified/,
  )
  const rules = await check('POST', '/apis/authorization.k8s.io/v1/selfsubjectrulesreviews', 'kubelet', { spec: { namespace: 'default' } })
  t.match(rules.json.status, { incomplete: true, evaluationError: 'node authorizer does not support user rule resolution' })
})
