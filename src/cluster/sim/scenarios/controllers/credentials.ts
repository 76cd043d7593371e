/** Tasks for the certificate and token controllers. Keys and signatures are placeholders: the simulator verifies none. */

import { sleep } from '../../../../base/clock.js'
import { derBits, derInteger, derOid, derSequence, derTags, derValue, pemOfDer } from '../../../../base/pki/der.js'
import { writeCertificate } from '../../../../base/pki/x509.js'
import { invalidSinceLabel, trackingConfigMap } from '../../../../kubernetes/api/meta/secret-tokens.js'
import * as api from '../../../../kubernetes/client/resources.js'
import { createStoreClient } from '../../../../store/client.js'
import type { SigningPair } from '../../../config/options.js'
import { longAgo, namespace, type User } from './user.js'

const encoder = new TextEncoder()
const placeholder = new Uint8Array(32).fill(1)
const ed25519 = derSequence(derOid('1.3.101.112'))
const publicKey = derSequence(ed25519, derBits(placeholder))

export function authority(): SigningPair {
  const subject = { commonName: 'simulated' }
  const validity = { notBefore: new Date(longAgo), notAfter: new Date('2036-01-01T00:00:00Z') }
  const certificate = writeCertificate(
    { subject, issuer: subject, publicKey, issuerPublicKey: publicKey, serialNumber: Uint8Array.of(1), usage: 'ca', ...validity },
    { sign: () => placeholder, sha1: () => placeholder },
  )
  return { certificate, key: 'simulated' }
}

/** A CertificateSigningRequest for a kubelet's client certificate. */
function kubeletRequest(signerName: string): object {
  const utf8String = 0x0c
  const noAttributes = derValue(0xa0)
  const part = (oid: string, text: string) => derValue(derTags.set, derSequence(derOid(oid), derValue(utf8String, encoder.encode(text))))
  const subject = derSequence(part('2.5.4.10', 'system:nodes'), part('2.5.4.3', 'system:node:joining'))
  const request = derSequence(derSequence(derInteger(Uint8Array.of(0)), subject, publicKey, noAttributes), ed25519, derBits(placeholder))
  return { spec: { signerName, usages: ['digital signature', 'client auth'], request: btoa(pemOfDer(request, 'CERTIFICATE REQUEST')) } }
}

async function signingRequests(user: User): Promise<void> {
  await user.create(api.certificateSigningRequests, 'joining', kubeletRequest('kubernetes.io/kube-apiserver-client-kubelet'))
  await user.expect(api.certificateSigningRequests, 'joining', 'is signed', ({ status }) => status?.certificate)
  // The finalizer lets the patch be retried after the cleaner has acted on it.
  await user.create(api.certificateSigningRequests, 'denied', kubeletRequest('example.com/other'), { finalizers: ['example.com/hold'] })
  const conditions = [{ type: 'Denied', status: 'True', lastUpdateTime: longAgo }]
  await user.patch(api.certificateSigningRequests, 'denied', { status: { conditions } }, { subresource: 'approval' })
  await user.expect(api.certificateSigningRequests, 'denied', 'is being deleted', ({ metadata }) => metadata.deletionTimestamp)
  await user.release(api.certificateSigningRequests, 'denied')
}

async function trustBundle(user: User): Promise<void> {
  await user.expectList(api.clusterTrustBundles, '', 'one bundle', ({ length }) => length === 1)
}

/** The API server sets creationTimestamp. To save 15 minutes per seed, the old request is written straight to the store. */
async function oldPodCertificateRequest(user: User): Promise<void> {
  const metadata = { name: 'old', namespace, uid: 'old-request', creationTimestamp: longAgo }
  const value = encoder.encode(
    JSON.stringify({ apiVersion: 'certificates.k8s.io/v1beta1', kind: 'PodCertificateRequest', metadata, spec: {} }),
  )
  const store = createStoreClient(user.sim.context, user.sim.replicas)
  const key = `/registry/podcertificaterequests/${namespace}/old`
  await user.retry(`put ${key}`, () => store.txn({ compare: [], success: [{ type: 'put', key, value }], failure: [] }))
  await user.expectGone(api.podCertificateRequests, 'old')
}

async function bootstrapTokens(user: User): Promise<void> {
  const createToken = (id: string, fields: object) =>
    user.create(api.secrets, `kube-system/bootstrap-token-${id}`, {
      type: 'bootstrap.kubernetes.io/token',
      stringData: { 'token-id': id, 'token-secret': '0'.repeat(16), ...fields },
    })
  await createToken('signer', { 'usage-bootstrap-signing': 'true' })
  await createToken('future', { expiration: '2036-01-01T00:00:00Z' })
  await createToken('lapsed', { expiration: longAgo })
  await user.create(api.configMaps, 'kube-public/cluster-info', { data: { kubeconfig: 'kind: Config' } })
  await user.expect(api.configMaps, 'kube-public/cluster-info', 'is signed', ({ data }) => data?.['jws-kubeconfig-signer'])
  await user.expectGone(api.secrets, 'kube-system/bootstrap-token-lapsed')
  for (const id of ['signer', 'future']) await user.expect(api.secrets, `kube-system/bootstrap-token-${id}`, 'still exists')
}

async function legacyToken(user: User): Promise<void> {
  await user.patch(api.configMaps, `kube-system/${trackingConfigMap}`, { data: { since: longAgo.slice(0, 10) } })
  await user.create(api.serviceAccounts, 'robot')
  // An API server whose clock is ahead can date the token so late that it would not get old within the run. After a jump, a clock stays a
  // little ahead for good, so the task accepts up to a minute and waits that much longer.
  const aheadMsMax = 60_000
  let aheadMs = 0
  await user.retry('create a token with a current date', async () => {
    const annotations = { 'kubernetes.io/service-account.name': 'robot' }
    await user.create(api.secrets, 'robot', { type: 'kubernetes.io/service-account-token' }, { annotations })
    const { metadata } = await user.sim.client.get(api.secrets, 'robot', { namespace })
    aheadMs = Date.parse(metadata.creationTimestamp ?? '') - user.sim.context.clock.now()
    return aheadMs <= aheadMsMax || user.delete(api.secrets, 'robot')
  })
  await user.expect(api.secrets, 'robot', 'has a token', ({ data }) => data?.['token'])
  await user.patch(api.serviceAccounts, 'robot', { secrets: [{ name: 'robot' }] })
  // To a cleaner whose clock is behind, the token is new.
  await user.clockFaultsEnded
  await sleep(user.sim.context.clock, 2000 + Math.max(0, aheadMs))
  // The cleaner sweeps at start and then daily. The token is old enough now, so a restart brings the next sweep forward.
  await user.retry('restart the token cleaner', async () => {
    user.sim.kill('legacy-serviceaccount-token-cleaner-controller')
    return true
  })
  await user.expect(api.secrets, 'robot', 'is invalidated', ({ metadata }) => metadata.labels?.[invalidSinceLabel])
}

export const credentialTasks = [signingRequests, trustBundle, oldPodCertificateRequest, bootstrapTokens, legacyToken]
