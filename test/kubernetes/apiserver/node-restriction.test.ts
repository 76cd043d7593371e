/** NodeRestriction and the CSR subject restrictions, with upstream's messages. */
import t from 'tap'
import { DerError } from '../../../src/base/pki/der.js'
import { certificateRequestOf } from '../../../src/base/pki/parse/certificate-request.js'
import type { User } from '../../../src/kubernetes/apiserver/pipeline/request.js'
import { createRequest } from '../../support/certificate-request.js'
import { createResourceHarness, type Loose, type ResourceHarness } from '../../support/resource-harness.js'

const pods = '/api/v1/namespaces/default/pods'
const csrs = '/apis/certificates.k8s.io/v1/certificatesigningrequests'
const kubelet: User = { name: 'system:node:n1', groups: ['system:nodes', 'system:authenticated'] }
const mirror = { annotations: { 'kubernetes.io/config.mirror': 'x' } }

interface Kubelet extends ResourceHarness {
  /** Sends a request as n1's kubelet. Returns the error message, or '' if it is admitted. */
  refused(method: string, path: string, body?: unknown): Promise<string>
  readonly nodeUid: string
}

async function harnessOfKubelet(): Promise<Kubelet> {
  const harness = await createResourceHarness()
  await harness.must(201, 'POST', '/api/v1/namespaces/default/serviceaccounts', { metadata: { name: 'default' } })
  const { body } = await harness.ask('POST', '/api/v1/nodes', { metadata: { name: 'n1' } }, { user: kubelet })
  return {
    ...harness,
    nodeUid: body.metadata.uid,
    async refused(method, path, sent) {
      const response = await harness.ask(method, path, sent, { user: kubelet })
      return response.code < 300 ? '' : response.body.message
    },
  }
}

const podOf = (name: string, spec: object = {}, metadata: object = {}) => ({
  metadata: { name, ...metadata },
  spec: { nodeName: 'n1', containers: [{ name: 'c', image: 'i' }], ...spec },
})

t.test('a kubelet can create only mirror Pods that reference no API objects', async (t) => {
  const harness = await harnessOfKubelet()
  const owner = { apiVersion: 'v1', kind: 'Node', name: 'n1', uid: harness.nodeUid, controller: true }
  const create = (spec: object, owners: readonly object[] = [owner]): Promise<string> =>
    harness.refused('POST', pods, podOf('p', spec, { ...mirror, ownerReferences: owners }))
  t.match(
    await harness.refused('POST', pods, podOf('p')),
    /pod does not have "kubernetes\.io\/config\.mirror" annotation, node "n1" can only create mirror pods$/,
  )
  t.match(await create({ nodeName: 'n2' }), /node "n1" can only create pods with spec\.nodeName set to itself$/)
  t.match(await create({}, []), /can only create pods with an owner reference set to itself$/)
  t.match(
    await create({}, [owner, { ...owner, name: 'n2', controller: false }]),
    /can only create pods with a single owner reference set to itself$/,
  )
  t.match(await create({}, [{ ...owner, name: 'n2' }]), /an owner reference set to itself$/)
  t.match(await create({}, [{ ...owner, controller: false }]), /a controller owner reference set to itself$/)
  t.match(await create({}, [{ ...owner, blockOwnerDeletion: true }]), /node "n1" must not set blockOwnerDeletion on an owner reference$/)
  t.match(await create({}, [{ ...owner, uid: 'other' }]), /node n1 UID mismatch: expected other got /)
  const volume = (source: object) => ({ volumes: [{ name: 'v', ...source }] })
  const named: readonly (readonly [string, object])[] = [
    ['secrets', { imagePullSecrets: [{ name: 's' }] }],
    ['configmaps', { containers: [{ name: 'c', image: 'i', envFrom: [{ configMapRef: { name: 'm' } }] }] }],
    ['persistentvolumeclaims', volume({ persistentVolumeClaim: { claimName: 'c' } })],
    ['csidrivers (via CSI volumes)', volume({ csi: { driver: 'd' } })],
    ['resourceclaims', { resourceClaims: [{ name: 'r', resourceClaimName: 'c' }] }],
  ]
  for (const [what, spec] of named)
    t.equal(await create(spec), `pods "p" is forbidden: node "n1" can not create pods that reference ${what}`)
  t.equal(await create(volume({ hostPath: { path: '/' } })), '')
})

t.test('a kubelet can make only limited changes to its own Pods and Node', async (t) => {
  const harness = await harnessOfKubelet()
  for (const nodeName of ['n1', 'n2']) await harness.must(201, 'POST', pods, podOf(`on-${nodeName}`, { nodeName }))
  const { refused } = harness
  const status = async (name: string, change: (pod: Loose) => void): Promise<string> => {
    const pod = structuredClone(await harness.must(200, 'GET', `${pods}/${name}`))
    change(pod)
    return refused('PUT', `${pods}/${name}/status`, pod)
  }
  const running = (pod: Loose) => {
    pod.status.phase = 'Running'
  }
  t.equal(await status('on-n1', running), '')
  t.match(await status('on-n2', running), /node "n1" can only update pod status for pods with spec\.nodeName set to itself$/)
  t.match(
    await status('on-n1', (pod) => {
      pod.metadata.labels = { a: 'b' }
    }),
    /node "n1" cannot update labels through pod status$/,
  )
  t.match(
    await status('on-n1', (pod) => {
      pod.status.resourceClaimStatuses = [{ name: 'r', resourceClaimName: 'c' }]
    }),
    /cannot update resource claim statues$/,
  )
  t.equal(await refused('DELETE', `${pods}/none`), 'pods "none" not found')
  t.match(
    await refused('PUT', `${pods}/on-n1`, podOf('on-n1')),
    /unexpected operation "UPDATE", node "n1" can only create and delete mirror pods$/,
  )
  t.match(
    await refused('POST', `${pods}/on-n2/eviction`, { metadata: { name: 'on-n2' } }),
    /node n1 can only evict pods with spec\.nodeName set to itself$/,
  )
  const node = async (change: (node: Loose) => void): Promise<string> => {
    const object = structuredClone(await harness.must(200, 'GET', '/api/v1/nodes/n1'))
    change(object)
    return refused('PUT', '/api/v1/nodes/n1', object)
  }
  t.match(
    await node((object) => {
      object.metadata.labels = { 'node-restriction.kubernetes.io/a': 'b', 'kubernetes.io/role': 'x', mine: 'y' }
    }),
    /is not allowed to modify labels: kubernetes\.io\/role, node-restriction\.kubernetes\.io\/a$/,
  )
  t.match(
    await node((object) => {
      object.spec.taints = []
    }),
    /node "n1" is not allowed to modify taints$/,
  )
  t.equal(
    await node((object) => {
      object.metadata.labels = { mine: 'y', 'topology.kubernetes.io/zone': 'z', 'a.node.kubernetes.io/b': 'c' }
    }),
    '',
  )
})

t.test('a kubelet can request tokens only for its Pods and their audiences', async (t) => {
  const harness = await createResourceHarness({ signToken: async () => ({ token: 'x', expirationMs: 0 }), authorize: () => false })
  await harness.must(201, 'POST', '/api/v1/namespaces/default/serviceaccounts', { metadata: { name: 'default' } })
  const projected = { sources: [{ serviceAccountToken: { path: 't', audience: 'vault' } }] }
  const pod = await harness.must(201, 'POST', pods, podOf('p', { volumes: [{ name: 'v', projected }] }))
  const requestToken = async (spec: Loose): Promise<string> => {
    const path = '/api/v1/namespaces/default/serviceaccounts/default/token'
    const { code, body } = await harness.ask('POST', path, { spec: { audiences: [], ...spec } }, { user: kubelet })
    return code === 201 ? '' : body.message
  }
  const boundObjectRef = { apiVersion: 'v1', kind: 'Pod', name: 'p', uid: pod.metadata.uid }
  t.equal(await requestToken({ boundObjectRef }), '', 'the default audience of the standard token volume')
  t.equal(await requestToken({ boundObjectRef, audiences: ['vault'] }), '')
  t.match(
    await requestToken({ boundObjectRef, audiences: ['other'] }),
    /audience "other" not found in pod spec volume, system:node:n1 is not authorized to request tokens for this audience$/,
  )
  t.match(await requestToken({ boundObjectRef, audiences: ['a', 'b'] }), /node may only request 0 or 1 audiences$/)
  t.match(await requestToken({}), /node requested token not bound to a pod$/)
  t.match(await requestToken({ boundObjectRef: { ...boundObjectRef, uid: '' } }), /node requested token with a pod binding without a uid$/)
  t.match(
    await requestToken({ boundObjectRef: { ...boundObjectRef, uid: 'x' } }),
    /the UID in the bound object reference \(x\) does not match the UID in record/,
  )
  t.equal(await requestToken({ boundObjectRef: { ...boundObjectRef, name: 'none' } }), 'pods "none" not found')
})

const requestFor = async (name: string): Promise<string> => (await createRequest(name)).request

t.test('CSR subjects are restricted', async (t) => {
  const harness = await harnessOfKubelet()
  const spec = (request: string, signerName: string) => ({
    metadata: { name: 'c' },
    spec: { request, signerName, usages: ['client auth'] },
  })
  const client = 'kubernetes.io/kube-apiserver-client'
  const masters = await requestFor('CN=me, O=system:masters')
  t.equal(
    (await harness.must(403, 'POST', csrs, spec(masters, client))).message,
    `certificatesigningrequests.certificates.k8s.io "c" is forbidden: use of ${client} signer with system:masters group is not allowed`,
  )
  await harness.must(201, 'POST', `${csrs}?dryRun=All`, spec(masters, 'example.com/signer'))
  await harness.must(201, 'POST', `${csrs}?dryRun=All`, spec(await requestFor('CN=me, O=friends'), client))
  const own = 'kubernetes.io/kube-apiserver-client-kubelet'
  t.match(
    await harness.refused('POST', csrs, spec(await requestFor('CN=system:node:n2, O=system:nodes'), own)),
    /can only create a node CSR with CN=system:node:n1$/,
  )
  t.equal(await harness.refused('POST', csrs, spec(await requestFor('CN=system:node:n1, O=system:nodes'), own)), '')
  t.match(
    await harness.refused('POST', csrs, spec(btoa('nonsense'), own)),
    /unable to parse csr: PEM block type must be CERTIFICATE REQUEST$/,
  )
})

t.test('the subject of a certificate request is parsed', async (t) => {
  function subjectOf(request: string) {
    const { commonName, organizations } = certificateRequestOf(request)
    return { commonName, organizations }
  }
  t.strictSame(subjectOf(await requestFor('CN=Zoë, O=a, O=b, OU=c')), { commonName: 'Zoë', organizations: ['a', 'b'] })
  t.strictSame(subjectOf(await requestFor('OU=c')), { commonName: '', organizations: [] })
  const good = await requestFor('CN=a')
  const pem = atob(good).split('\n')
  for (const cut of [1, 20]) {
    const broken = [pem[0], (pem[1] ?? '').slice(0, 4 * cut), pem.at(-1) || pem.at(-2)].join('\n')
    t.throws(() => certificateRequestOf(btoa(broken)), DerError, `truncated after ${cut}`)
  }
})

t.test("a bound Pod gets its node's zone and region labels", async (t) => {
  const harness = await createResourceHarness()
  await harness.must(201, 'POST', '/api/v1/namespaces/default/serviceaccounts', { metadata: { name: 'default' } })
  const labels = { 'topology.kubernetes.io/zone': 'z', 'topology.kubernetes.io/region': 'r', other: 'o' }
  await harness.must(201, 'POST', '/api/v1/nodes', { metadata: { name: 'n1', labels } })
  await harness.must(201, 'POST', pods, podOf('p', { nodeName: undefined }, { labels: { 'topology.kubernetes.io/zone': 'mine' } }))
  await harness.must(201, 'POST', `${pods}/p/binding`, { metadata: { name: 'p' }, target: { kind: 'Node', name: 'n1' } })
  const { other: _other, ...wanted } = labels
  t.strictSame((await harness.must(200, 'GET', `${pods}/p`)).metadata.labels, wanted)
  t.strictSame((await harness.must(201, 'POST', pods, podOf('q'))).metadata.labels, wanted)
})
