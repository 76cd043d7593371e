/** What a kubelet may read: its node, its Pods, and what they name; and why not the rest, in upstream's words. */
import t from 'tap'
import type { KubeObject } from '../../src/api/meta/object.js'
import type { GroupResource } from '../../src/api/meta/status.js'
import type { PolicyRule } from '../../src/apiserver/authz/authorizer.js'
import { createNodeAuthorizer } from '../../src/apiserver/authz/node-authorizer.js'
import type { Change, Lookup } from '../../src/apiserver/watch-cache/lookup.js'
import { adminToken, createFrontWorld } from '../support/front-world.js'

// biome-ignore lint/suspicious/noExplicitAny: objects are put together field by field
type Loose = any

function world() {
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
  const judge = createNodeAuthorizer(lookup)
  const change = (type: Change['type'], resource: string, namespace: string, name: string, rest: Loose = {}, group = ''): void => {
    const object = { apiVersion: 'v1', kind: '', ...rest, metadata: { ...rest.metadata, name, namespace } }
    if (type === 'DELETED') objects.delete(keyOf({ group, resource }, namespace, name))
    else objects.set(keyOf({ group, resource }, namespace, name), object)
    listeners.get(resource)?.({ type, object })
  }
  const ask = (verb: string, path: string, { node = 'n1', fieldSelector = '', group = '' } = {}): string => {
    const [resource = '', namespace = '', name = '', subresource = ''] = path.split('/')
    const user = { name: `system:node:${node}`, groups: ['system:nodes'] }
    const asked = { user, verb, resource: { group, version: 'v1', resource, subresource, namespace, name } }
    const decision = judge(fieldSelector ? { ...asked, fieldSelector } : asked, rules)
    return decision?.allowed ? 'yes' : (decision?.reason ?? 'nobody')
  }
  return { judge, change, ask }
}

const unrelated = "no relationship found between node 'n1' and this object"

t.test('a Pod opens to its node what it names, as long as it is there', async (t) => {
  const { change, ask } = world()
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
  t.equal(ask('get', 'secrets/ns/volume'), unrelated, 'before it is bound')
  change('MODIFIED', 'pods', 'ns', 'p', { spec })
  const secrets = ['pull', 'init', 'env', 'debug', 'volume', 'projected', 'csi'].map((name) => `secrets/ns/${name}`)
  const configMaps = ['init', 'env', 'volume', 'projected'].map((name) => `configmaps/ns/${name}`)
  const claims = ['claim', 'p-f'].map((name) => `persistentvolumeclaims/ns/${name}`)
  const all = [...secrets, ...configMaps, ...claims, 'serviceaccounts/ns/sa']
  for (const path of all) {
    t.equal(ask('get', path), 'yes', path)
    t.equal(ask('get', path, { node: 'n2' }), unrelated.replace('n1', 'n2'), `${path} of another node`)
  }
  t.equal(ask('get', 'resourceclaims/ns/devices', { group: 'resource.k8s.io' }), 'yes')
  t.equal(ask('watch', 'secrets/ns/volume'), 'yes')
  t.equal(ask('get', 'secrets/other/volume'), unrelated)
  t.equal(ask('list', 'secrets/ns'), 'No Object name found')
  t.equal(ask('list', 'secrets'), 'can only read namespaced object of this type')
  t.equal(ask('update', 'secrets/ns/volume'), 'can only read resources of this type')
  t.equal(ask('create', 'serviceaccounts/ns/sa/token'), 'yes')
  t.equal(ask('create', 'serviceaccounts/ns/other/token'), unrelated)
  t.equal(ask('delete', 'serviceaccounts/ns/sa'), 'can only create tokens for individual service accounts')
  t.equal(ask('patch', 'persistentvolumeclaims/ns/claim/status'), 'yes')
  t.equal(ask('list', 'persistentvolumeclaims/ns'), 'can only get individual resources of this type')
  change('DELETED', 'pods', 'ns', 'p', { spec })
  for (const path of all) t.equal(ask('get', path), unrelated, `${path} afterwards`)
})

t.test('two Pods that name one thing', async (t) => {
  const { change, ask } = world()
  const spec = { nodeName: 'n1', containers: [], imagePullSecrets: [{ name: 's' }] }
  change('ADDED', 'pods', 'ns', 'a', { spec })
  change('ADDED', 'pods', 'ns', 'b', { spec })
  change('DELETED', 'pods', 'ns', 'a', { spec })
  t.equal(ask('get', 'secrets/ns/s'), 'yes')
  change('MODIFIED', 'pods', 'ns', 'b', { metadata: { uid: 'another' }, spec: { ...spec, imagePullSecrets: [] } })
  t.equal(ask('get', 'secrets/ns/s'), unrelated)
  change('ADDED', 'pods', 'ns', 'static', { metadata: { annotations: { 'kubernetes.io/config.mirror': 'x' } }, spec })
  t.equal(ask('get', 'secrets/ns/s'), unrelated, 'a mirror opens nothing')
  const debug = [{ envFrom: [{ secretRef: { name: 's' } }] }]
  change('MODIFIED', 'pods', 'ns', 'b', {
    metadata: { uid: 'another' },
    spec: { ...spec, imagePullSecrets: [], ephemeralContainers: debug },
  })
  t.equal(ask('get', 'secrets/ns/s'), 'yes', 'a container for debugging')
  const claimed = { spec: { ...spec, resourceClaims: [{ name: 'r', resourceClaimTemplateName: 't' }] } }
  change('ADDED', 'pods', 'ns', 'c', claimed)
  const claim = (): string => ask('get', 'resourceclaims/ns/made', { group: 'resource.k8s.io' })
  t.equal(claim(), unrelated)
  change('MODIFIED', 'pods', 'ns', 'c', { ...claimed, status: { resourceClaimStatuses: [{ name: 'r', resourceClaimName: 'made' }] } })
  t.equal(claim(), 'yes', 'a claim that was made for it')
})

t.test('volumes and their secrets come with the claim', async (t) => {
  const { change, ask } = world()
  const csi = {
    nodeStageSecretRef: { name: 'stage', namespace: 'storage' },
    controllerPublishSecretRef: { name: 'controller', namespace: 'storage' },
  }
  const volume = { spec: { claimRef: { namespace: 'ns', name: 'claim' }, csi } }
  change('ADDED', 'persistentvolumes', '', 'pv', volume)
  t.equal(ask('get', 'persistentvolumes//pv'), unrelated)
  const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'claim' } }]
  change('ADDED', 'pods', 'ns', 'p', { spec: { nodeName: 'n1', containers: [], volumes } })
  t.equal(ask('get', 'persistentvolumes//pv'), 'yes')
  t.equal(ask('get', 'secrets/storage/stage'), 'yes')
  t.equal(ask('get', 'secrets/storage/controller'), unrelated, "the controller's")
  change('MODIFIED', 'persistentvolumes', '', 'pv', { spec: { csi } })
  t.equal(ask('get', 'secrets/storage/stage'), unrelated)
  change('ADDED', 'volumeattachments', '', 'va', { spec: { nodeName: 'n1' } }, 'storage.k8s.io')
  t.equal(ask('get', 'volumeattachments//va', { group: 'storage.k8s.io' }), 'yes')
  t.match(ask('get', 'volumeattachments//va', { group: 'storage.k8s.io', node: 'n2' }), /no relationship/)
})

t.test('its own node, Pods, lease, CSI node and slices', async (t) => {
  const { change, ask } = world()
  t.equal(ask('get', 'nodes//n1'), 'yes')
  t.equal(ask('watch', 'nodes//n1'), 'yes')
  t.equal(ask('list', 'nodes'), "node 'n1' cannot read all nodes, only its own Node object")
  t.equal(ask('get', 'nodes//n2'), "node 'n1' cannot read 'n2', only its own Node object")
  t.equal(ask('patch', 'nodes//n1/status'), 'yes')
  t.equal(ask('delete', 'nodes//n1'), '')
  change('ADDED', 'pods', 'ns', 'mine', { spec: { nodeName: 'n1' } })
  change('ADDED', 'pods', 'ns', 'theirs', { spec: { nodeName: 'n2' } })
  t.equal(ask('get', 'pods/ns/mine'), 'yes')
  t.equal(ask('get', 'pods/ns/theirs'), unrelated)
  t.equal(ask('list', 'pods'), 'can only list/watch pods with spec.nodeName field selector')
  t.equal(ask('list', 'pods', { fieldSelector: 'spec.nodeName=n1' }), 'yes')
  t.equal(ask('watch', 'pods', { fieldSelector: 'status.phase!=Failed,spec.nodeName=n1' }), 'yes')
  for (const fieldSelector of ['spec.nodeName=n2', 'spec.nodeName!=n1', 'nonsense'])
    t.not(ask('list', 'pods', { fieldSelector }), 'yes', fieldSelector)
  t.equal(ask('update', 'pods/ns/mine'), '')
  t.equal(ask('create', 'pods/ns/mine/eviction'), 'yes')
  t.equal(ask('get', 'pods/ns/mine/log'), '')
  change('DELETED', 'pods', 'ns', 'mine', { spec: { nodeName: 'n1' } })
  change('ADDED', 'pods', 'ns', 'mine', { spec: { nodeName: 'n2' } })
  t.equal(ask('get', 'pods/ns/mine'), 'yes', 'what became of its own')
  const group = 'coordination.k8s.io'
  t.equal(ask('update', 'leases/kube-node-lease/n1', { group }), 'yes')
  t.match(ask('update', 'leases/kube-node-lease/n2', { group }), /can only access node lease with the same name/)
  t.match(ask('get', 'leases/kube-system/n1', { group }), /can only access leases in the "kube-node-lease" system namespace/)
  t.equal(ask('create', 'csinodes', { group: 'storage.k8s.io' }), 'yes')
  t.match(ask('list', 'csinodes', { group: 'storage.k8s.io' }), /can only get, create, update, patch, or delete a CSINode/)
  t.equal(ask('list', 'resourceslices', { group: 'resource.k8s.io', fieldSelector: 'spec.nodeName=n1' }), 'yes')
  t.match(ask('list', 'resourceslices', { group: 'resource.k8s.io' }), /with nodeName field selector/)
  t.equal(ask('list', 'services'), 'yes', 'what all nodes may')
  t.equal(ask('get', 'services/ns/s', { node: '' }), 'unknown node for user "system:node:"')
})

t.test('through the door', async (t) => {
  const world = await createFrontWorld({
    staticTokens: [{ token: 'kubelet', user: { name: 'system:node:n1', groups: ['system:nodes', 'system:authenticated'] } }],
  })
  t.teardown(() => world.close())
  const ask = (method: string, path: string, token: string, body?: object) =>
    world.request(method, path, {
      as: 'nobody',
      headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
      ...(body ? { body: JSON.stringify(body) } : {}),
    })
  const secrets = '/api/v1/namespaces/default/secrets'
  for (const name of ['named', 'other']) await ask('POST', secrets, adminToken, { metadata: { name } })
  const pod = {
    metadata: { name: 'p' },
    spec: { nodeName: 'n1', containers: [{ name: 'c', image: 'i' }], imagePullSecrets: [{ name: 'named' }] },
  }
  t.equal((await ask('POST', '/api/v1/namespaces/default/pods', adminToken, pod)).status, 201)
  t.equal((await ask('GET', `${secrets}/named`, 'kubelet')).status, 200)
  const refused = await ask('GET', `${secrets}/other`, 'kubelet')
  t.equal(refused.status, 403)
  t.equal(
    refused.json.message,
    `secrets "other" is forbidden: User "system:node:n1" cannot get resource "secrets" in API group "" in the namespace "default": ${unrelated}`,
  )
  t.equal((await ask('GET', '/api/v1/pods?fieldSelector=spec.nodeName%3Dn1', 'kubelet')).json.items.length, 1)
  t.equal((await ask('GET', '/api/v1/pods', 'kubelet')).status, 403)
  const review = async (resourceAttributes: object): Promise<Loose> => {
    const path = '/apis/authorization.k8s.io/v1/subjectaccessreviews'
    const spec = {
      user: 'system:node:n1',
      groups: ['system:nodes'],
      resourceAttributes: { resource: 'pods', verb: 'list', ...resourceAttributes },
    }
    return (await ask('POST', path, adminToken, { spec })).json
  }
  const requirements = [{ key: 'spec.nodeName', operator: 'In', values: ['n1'] }]
  t.strictSame((await review({ fieldSelector: { requirements } })).status, { allowed: true })
  t.strictSame((await review({ fieldSelector: { rawSelector: 'spec.nodeName=n1' } })).status, { allowed: true })
  t.strictSame((await review({})).status, { allowed: false, reason: 'can only list/watch pods with spec.nodeName field selector' })
  t.match(
    (await review({ fieldSelector: {} })).message,
    /fieldSelector\.requirements: Required value: when spec\.resourceAttributes\.fieldSelector is specified/,
  )
  const rules = await ask('POST', '/apis/authorization.k8s.io/v1/selfsubjectrulesreviews', 'kubelet', { spec: { namespace: 'default' } })
  t.match(rules.json.status, { incomplete: true, evaluationError: 'node authorizer does not support user rule resolution' })
})
