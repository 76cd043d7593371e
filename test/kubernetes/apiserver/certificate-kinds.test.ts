/** Validation and authorization of ClusterTrustBundles and PodCertificateRequests, with kube-apiserver 1.36's messages. */
import t from 'tap'
import { verifySignature } from '../../../src/base/pki/drivers/signatures.js'
import { disabledTables } from '../../../src/kubernetes/api/generated/disabled.js'
import { builtinRegistry } from '../../../src/kubernetes/api/registry.js'
import type { User } from '../../../src/kubernetes/apiserver/pipeline/request.js'
import { podCertificates, trustAnchors } from '../../support/certificates.js'
import { refusals } from '../../support/refusals.js'
import { createResourceHarness, type Loose, patchHeaders } from '../../support/resource-harness.js'

const beta = '/apis/certificates.k8s.io/v1beta1'
const anna: User = { name: 'anna', groups: ['system:authenticated'] }
/** Anna has only the permissions in `may`. All other users have every permission. */
const createHarness = (may: readonly string[] = []) =>
  createResourceHarness({
    registry: builtinRegistry({ apisOn: Object.keys(disabledTables) }),
    verify: verifySignature,
    authorize: ({ user, verb, resource, name }) => user.name !== anna.name || may.includes(`${verb} ${resource} ${name}`),
  })

t.test('a ClusterTrustBundle must hold CA certificates and be named after its signer', async (t) => {
  const harness = await createHarness(['attest signers example.com/*'])
  const values = await trustAnchors()
  const path = `${beta}/clustertrustbundles`
  const good = { metadata: { name: 'example.com:signer:one' }, spec: { signerName: 'example.com/signer', trustBundle: values.anchor } }
  const fresh = await refusals('ClusterTrustBundle', harness, ['POST', path], good, values)
  t.strictSame(fresh.said, fresh.expected)
  const made = await harness.must(201, 'POST', path, good, { user: anna })
  const changed = await refusals('ClusterTrustBundle, changed', harness, ['PUT', `${path}/example.com:signer:one`], made, values)
  t.strictSame(changed.said, changed.expected)
  const alpha = await harness.must(200, 'GET', `${path.replace('v1beta1', 'v1alpha1')}?fieldSelector=spec.signerName=example.com/signer`)
  t.match(alpha.items, [{ apiVersion: 'certificates.k8s.io/v1alpha1', spec: good.spec }])

  const foreign = { metadata: { name: 'other.com:s:one' }, spec: { signerName: 'other.com/s', trustBundle: values.anchor } }
  const refused = 'user not permitted to attest for signerName "other.com/s"'
  t.match((await harness.ask('POST', path, foreign, { user: anna })).body, { code: 403, message: new RegExp(refused) })
  await harness.must(201, 'POST', path, foreign)
  const update = async (patch: object): Promise<Loose> =>
    (await harness.ask('PATCH', `${path}/other.com:s:one`, patch, { user: anna, ...patchHeaders('merge') })).body
  t.match(await update({ spec: { trustBundle: values.other } }), { code: 403, message: new RegExp(refused) })
  t.match(
    await update({ metadata: { finalizers: ['example.com/f'] } }),
    { metadata: { finalizers: ['example.com/f'] } },
    'changing finalizers needs no attest permission',
  )
  await harness.must(201, 'POST', path, { metadata: { name: 'free' }, spec: { trustBundle: values.anchor } }, { user: anna })
  harness.stop()
})

t.test('a PodCertificateRequest must prove possession of its key, and is issued once, for that key', async (t) => {
  const harness = await createHarness(['sign signers example.com/signer'])
  const values = await podCertificates('pod-uid', harness.context.clock.now())
  const path = `${beta}/namespaces/default/podcertificaterequests`
  const good = {
    metadata: { name: 'r' },
    spec: {
      signerName: 'example.com/signer',
      podName: 'p',
      podUID: 'pod-uid',
      serviceAccountName: 'default',
      serviceAccountUID: 'a-uid',
      nodeName: 'n1',
      nodeUID: 'n-uid',
      maxExpirationSeconds: 86_400,
      stubPKCS10Request: values.request,
    },
  }
  const fresh = await refusals('PodCertificateRequest', harness, ['POST', path], good, values)
  t.strictSame(fresh.said, fresh.expected)
  const { maxExpirationSeconds: _default, ...spec } = good.spec
  const made = await harness.must(201, 'POST', path, { ...good, spec })
  t.same(made.spec, { ...good.spec, pkixPublicKey: null, proofOfPossession: null })
  const changed = await refusals('PodCertificateRequest, changed', harness, ['PUT', `${path}/r`], made, values)
  t.strictSame(changed.said, changed.expected)
  const status = await refusals('PodCertificateRequest, its status', harness, ['PUT', `${path}/r/status`], made, values)
  t.strictSame(status.said, status.expected)

  const issued = {
    conditions: [{ type: 'Issued', status: 'True', reason: 'R', message: 'm', lastTransitionTime: values.from }],
    certificateChain: values.chain,
    notBefore: values.from,
    notAfter: values['two hours'],
    beginRefreshAt: values['an hour'],
  }
  const foreign = await harness.must(201, 'POST', path, { metadata: { name: 'f' }, spec: { ...good.spec, signerName: 'other.com/s' } })
  t.match((await harness.ask('PUT', `${path}/f/status`, { ...foreign, status: issued }, { user: anna })).body, {
    code: 422,
    message: /spec\.signerName: Forbidden: User "anna" is not permitted to "sign" for signer "other\.com\/s"$/,
  })
  const updated = await harness.must(200, 'PUT', `${path}/r/status`, { ...made, status: issued }, { user: anna })
  const later = await refusals('PodCertificateRequest, issued', harness, ['PUT', `${path}/r/status`], updated, values)
  t.strictSame(later.said, later.expected)
  t.same(
    (await harness.must(200, 'GET', `${path}?fieldSelector=spec.podName=p,spec.nodeName=n1,spec.signerName=other.com/s`)).items.length,
    1,
  )
  harness.stop()
})

t.test('a kubelet can request certificates only for its own Pods', async (t) => {
  const harness = await createHarness()
  const kubelet: User = { name: 'system:node:n1', groups: ['system:nodes', 'system:authenticated'] }
  const uidOf = async (path: string, object: object): Promise<string> => (await harness.must(201, 'POST', path, object)).metadata.uid
  const containers = [{ name: 'c', image: 'i' }]
  const serviceAccountUID = await uidOf('/api/v1/namespaces/default/serviceaccounts', { metadata: { name: 'default' } })
  const nodeUID = await uidOf('/api/v1/nodes', { metadata: { name: 'n1' } })
  const podUID = await uidOf('/api/v1/namespaces/default/pods', { metadata: { name: 'p' }, spec: { nodeName: 'n1', containers } })
  await uidOf('/api/v1/namespaces/default/pods', { metadata: { name: 'elsewhere' }, spec: { nodeName: 'n2', containers } })
  const { request } = await podCertificates(podUID, harness.context.clock.now())
  const names = { signerName: 'example.com/signer', podName: 'p', serviceAccountName: 'default', nodeName: 'n1' }
  const good = { ...names, podUID, serviceAccountUID, nodeUID, stubPKCS10Request: request }
  const path = `${beta}/namespaces/default/podcertificaterequests`
  const outcome = async (change: object): Promise<string> => {
    const object = { metadata: { generateName: 'r-' }, spec: { ...good, ...change } }
    const { code, body } = await harness.ask('POST', path, object, { user: kubelet })
    return code < 300 ? '' : `${code} ${String(body.message).replace(/^.*is forbidden: /, '')}`
  }
  t.equal(await outcome({}), '')
  t.equal(await outcome({ nodeName: 'n2' }), '403 PodCertificateRequest.Spec.NodeName="n2", which is not the requesting node "n1"')
  t.match(
    await outcome({ nodeUID: 'x' }),
    /^500 PodCertificateRequest for pod "default\/p" names node UID "x", inconsistent with the running node/,
  )
  t.equal(
    await outcome({ podName: 'none' }),
    '500 while retrieving pod "default/none" named in the PodCertificateRequest: pod "none" not found',
  )
  t.match(
    await outcome({ podUID: 'x' }),
    /^500 PodCertificateRequest for pod "default\/p" contains pod UID \("x"\) which differs from running pod/,
  )
  t.match(
    await outcome({ serviceAccountName: 'x' }),
    /^403 .* contains serviceAccountName \("x"\) that differs from running pod \("default"\)$/,
  )
  t.match(
    await outcome({ serviceAccountUID: 'x' }),
    /^500 .* names service account UID "x", which differs from the running service account/,
  )
  const { metadata } = (await harness.must(200, 'GET', path)).items[0]
  t.match(
    (await harness.ask('DELETE', `${path}/${metadata.name}`, undefined, { user: kubelet })).body.message,
    /unexpected operation DELETE$/,
  )
  harness.stop()
})
