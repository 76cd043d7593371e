/** Approval, signing and cleanup of certificate requests. */
import 'reflect-metadata'
import { createPublicKey, sign as signBytes, X509Certificate } from 'node:crypto'
import {
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  KeyUsageFlags,
  KeyUsagesExtension,
  X509Certificate as Parsed,
  SubjectAlternativeNameExtension,
} from '@peculiar/x509'
import t from 'tap'
import { certificateRequestOf } from '../../../src/base/pki/parse/certificate-request.js'
import { createPki } from '../../../src/cluster/threads/pki/drivers/pki.js'
import type { Transport } from '../../../src/kubernetes/client/transport.js'
import { certificateApprovingController } from '../../../src/kubernetes/controllers/certificatesigningrequest-approving/controller.js'
import { certificateCleanerController } from '../../../src/kubernetes/controllers/certificatesigningrequest-cleaner/controller.js'
import { authorityOf, issue } from '../../../src/kubernetes/controllers/certificatesigningrequest-signing/certificate.js'
import { certificateSigningController } from '../../../src/kubernetes/controllers/certificatesigningrequest-signing/controller.js'
import { controllerCrypto } from '../../../src/kubernetes/controllers/drivers/crypto.js'
import { podCertificateCleanerController } from '../../../src/kubernetes/controllers/podcertificaterequest-cleaner/controller.js'
import { createPodKey } from '../../../src/kubernetes/node/kubelet/drivers/pod-keys.js'
import { createRequest } from '../../support/certificate-request.js'
import { createControllerHarness } from '../../support/controller-harness.js'
import type { Loose } from '../../support/resource-harness.js'
import { jsonResponse } from '../../support/resource-transport.js'
import { isTestedSince } from '../../support/version.js'

const collection = 'certificatesigningrequests.certificates.k8s.io'
const pki = createPki({ clusterName: 'test', dnsNames: [], ipAddresses: [] })
const signing = { certificate: pki.caCertificate, key: pki.caKey }
const approved = {
  conditions: [{ type: 'Approved', status: 'True', lastUpdateTime: '2026-01-01T00:00:00Z', lastTransitionTime: '2026-01-01T00:00:00Z' }],
}
const nodeName = 'O=system:nodes, CN=system:node:n1'
const external = { request: (await createRequest('CN=client')).request, signerName: 'example.com/x', usages: ['client auth'] }

const csr = (name: string, spec: Loose): Loose => ({
  apiVersion: 'certificates.k8s.io/v1',
  kind: 'CertificateSigningRequest',
  metadata: { name },
  spec,
})

t.test('an approved request is signed only if it is valid for its signer', async (t) => {
  const harness = createControllerHarness('signing')
  harness.start(certificateSigningController, { settings: { signing }, ports: { crypto: async () => controllerCrypto } })
  const sign = async (name: string, spec: Loose): Promise<Loose> => {
    await harness.api.put(collection, csr(name, spec))
    await harness.api.putStatus(collection, { ...harness.api.get(collection, name), status: approved }, 'approval')
    const status = () => harness.api.get(collection, name)?.status
    await harness.until(name, () => status().certificate || status().conditions.length > 1)
    return status()
  }
  const usages = ['client auth', 'digital signature', 'key encipherment']
  const jane = await createRequest('CN=jane, O=dev, O=ops')
  const spec = { request: jane.request, signerName: 'kubernetes.io/kube-apiserver-client', usages, expirationSeconds: 3600 }
  const pem = atob((await sign('jane', spec)).certificate)
  const certificate = new X509Certificate(pem)
  const ca = new X509Certificate(pki.caCertificate)
  t.ok(certificate.verify(ca.publicKey) && certificate.checkIssued(ca), 'issued by the CA')
  t.notOk(certificate.ca)
  t.equal(certificate.subject, 'CN=jane\nO=dev\nO=ops')
  t.equal(Date.parse(certificate.validTo) - Date.parse(certificate.validFrom), 3_900_000, 'one hour, backdated by five minutes')
  const parsed = new Parsed(pem)
  t.same(parsed.getExtension(ExtendedKeyUsageExtension)?.usages, [ExtendedKeyUsage.clientAuth])
  t.equal(parsed.getExtension(KeyUsagesExtension)?.usages, KeyUsageFlags.digitalSignature | KeyUsageFlags.keyEncipherment)

  const serving = await createRequest(nodeName, [
    new SubjectAlternativeNameExtension([
      { type: 'dns', value: 'n1' },
      { type: 'ip', value: '10.0.0.1' },
    ]),
  ])
  const served = { request: serving.request, signerName: 'kubernetes.io/kubelet-serving', usages: ['server auth', 'digital signature'] }
  const node = new X509Certificate(atob((await sign('serving', served)).certificate))
  t.ok(node.checkHost('n1') && node.checkIP('10.0.0.1'), 'the alternative names are copied')

  const invalid: [string, Loose, string][] = [
    ['usage', { ...spec, usages: ['server auth'] }, 'invalid usage for client certificate: server auth'],
    ['no-usage', { ...spec, usages: ['digital signature'] }, 'missing required usage for client certificate: client auth'],
    ['no-node', { ...spec, signerName: 'kubernetes.io/kube-apiserver-client-kubelet' }, 'subject organization is not system:nodes'],
    ['names', { ...served, signerName: 'kubernetes.io/kube-apiserver-client-kubelet' }, 'DNS subjectAltNames are not allowed'],
  ]
  for (const [name, one, message] of invalid) {
    const { conditions, certificate: none } = await sign(name, one)
    t.match(conditions[1], { type: 'Failed', status: 'True', reason: 'SignerValidationFailure', message }, name)
    t.equal(none, undefined)
  }

  // A tampered request, and a request for an external signer.
  const lines = atob(jane.request).trim().split('\n')
  const der = Buffer.from(lines.slice(1, -1).join(''), 'base64')
  const inSignature = der.length - 10
  der.writeUInt8(der.readUInt8(inSignature) ^ 1, inSignature)
  const forged = btoa([lines[0], ...(der.toString('base64').match(/.{1,64}/g) ?? []), lines.at(-1), ''].join('\n'))
  for (const [name, one] of [
    ['forged', { ...spec, request: forged }],
    ['foreign', { ...spec, signerName: 'example.com/x' }],
  ] as const) {
    await harness.api.put(collection, csr(name, one))
    await harness.api.putStatus(collection, { ...harness.api.get(collection, name), status: approved }, 'approval')
    await harness.run(1000)
    t.same(harness.api.get(collection, name)?.status, approved, `${name}: unchanged`)
  }
  harness.stop()
})

t.test("a kubelet's request is approved if RBAC allows it", async (t) => {
  const harness = createControllerHarness('approving')
  const reviewed: string[] = []
  const review: Transport['request'] = async (request, options) => {
    if (!request.path.endsWith('/subjectaccessreviews')) return harness.api.transport.request(request, options)
    const { user, resourceAttributes } = JSON.parse(new TextDecoder().decode(request.body)).spec
    reviewed.push(`${user} ${resourceAttributes.subresource}`)
    const allowed = user === 'system:node:n1' ? resourceAttributes.subresource === 'selfnodeclient' : user === 'bootstrapper'
    return jsonResponse(201, JSON.stringify({ status: { allowed } }))
  }
  harness.start(certificateApprovingController, { transport: { ...harness.api.transport, request: review } })
  const { request } = await createRequest(nodeName)
  const spec = { request, signerName: 'kubernetes.io/kube-apiserver-client-kubelet', usages: ['client auth', 'digital signature'] }
  for (const [name, username] of [
    ['own', 'system:node:n1'],
    ['first', 'bootstrapper'],
    ['other', 'eve'],
  ] as const)
    await harness.api.put(collection, csr(name, spec), { name: username, groups: [] })
  await harness.run(1000)
  const condition = (name: string) => harness.api.get(collection, name)?.status?.conditions?.[0]
  t.match(condition('own'), { type: 'Approved', status: 'True', reason: 'AutoApproved', message: /^Auto approving self kubelet client/ })
  t.match(condition('first'), { type: 'Approved', message: /^Auto approving kubelet client/ })
  t.equal(condition('other'), undefined)
  t.same(reviewed.sort(), ['bootstrapper nodeclient', 'eve nodeclient', 'system:node:n1 selfnodeclient'])
  harness.stop()
})

t.test('old requests are deleted', async (t) => {
  const harness = createControllerHarness('cleaning')
  harness.start(certificateCleanerController)
  const put = async (name: string, status?: Loose) => {
    await harness.api.put(collection, csr(name, external))
    if (status) await harness.api.putStatus(collection, { metadata: { name }, status: { conditions: status.conditions } }, 'approval')
    if (status?.certificate) await harness.api.putStatus(collection, { metadata: { name }, status })
  }
  await put('waiting')
  await put('approved', approved)
  await put('denied', { conditions: [{ ...approved.conditions[0], type: 'Denied' }] })
  await put('signed', { ...approved, certificate: btoa(pki.adminCertificate) })
  const left = () => harness.api.all(collection).map(({ metadata }) => metadata.name)
  await harness.run(3_590_000)
  t.same(left(), ['waiting', 'approved', 'denied', 'signed'])
  await harness.run(60_000)
  t.same(left(), ['waiting', 'approved'], 'issued and denied requests expire after an hour')
  await harness.run(24 * 3_600_000)
  t.same(left(), [], 'the others expire after a day')
  harness.stop()
})

t.test(
  'PodCertificateRequests are deleted after 15 minutes',
  { skip: !isTestedSince(35) && 'the beta API is served from 1.35 on' },
  async (t) => {
    const harness = createControllerHarness('cleaning pods', { served: { apisOn: ['certificates.k8s.io/v1beta1'] } })
    harness.start(podCertificateCleanerController)
    const { key, request } = await createPodKey('ED25519')
    const pkixPublicKey = createPublicKey(key).export({ type: 'spki', format: 'der' }).toString('base64')
    const proof = isTestedSince(36)
      ? { stubPKCS10Request: request }
      : { pkixPublicKey, proofOfPossession: signBytes(null, Buffer.from('p'), key).toString('base64') }
    const identity = { podName: 'p', podUID: 'p', serviceAccountName: 'a', serviceAccountUID: 'a', nodeName: 'n', nodeUID: 'n' }
    const requests = 'podcertificaterequests.certificates.k8s.io'
    await harness.api.put(requests, {
      metadata: { name: 'r', namespace: 'default' },
      spec: { ...identity, signerName: 'example.com/s', ...proof },
    })
    await harness.run(14 * 60_000)
    t.equal(harness.api.all(requests).length, 1)
    await harness.run(61_000)
    t.same(harness.api.all(requests), [])
    harness.stop()
  },
)

t.test('a custom condition does not expire a request', async (t) => {
  const harness = createControllerHarness('custom condition')
  harness.start(certificateCleanerController)
  const stored = await harness.api.put(collection, csr('held', external))
  await harness.api.putStatus(collection, { ...stored, status: { conditions: [{ ...approved.conditions[0], type: 'InReview' }] } })
  await harness.run(2 * 3_600_000)
  t.ok(harness.api.get(collection, 'held'))
  harness.stop()
})

t.test('an expired CA signs nothing', async (t) => {
  const authority = authorityOf(signing.certificate, signing.key, controllerCrypto)
  const request = certificateRequestOf((await createRequest('CN=client')).request)
  const options = { usages: ['client auth'], now: authority.notAfter, durationMs: 600_000 }
  t.throws(() => issue(request, authority, controllerCrypto, options), /the signer has expired/)
})
