/** Tests podCertificate projections: when certificates are requested, and with which key types. */

import { createPublicKey } from 'node:crypto'
import t from 'tap'
import { verifySignature } from '../../../../src/base/pki/drivers/signatures.js'
import { certificateRequestIn } from '../../../../src/base/pki/parse/certificate-request.js'
import { createPki } from '../../../../src/cluster/threads/pki/drivers/pki.js'
import { disabledTables } from '../../../../src/kubernetes/api/generated/disabled.js'
import { formatTime } from '../../../../src/kubernetes/api/meta/time.js'
import { builtinRegistry } from '../../../../src/kubernetes/api/registry.js'
import type { Pod } from '../../../../src/kubernetes/api/types/core-v1.js'
import { authorityOf, issue } from '../../../../src/kubernetes/controllers/certificatesigningrequest-signing/certificate.js'
import { controllerCrypto } from '../../../../src/kubernetes/controllers/drivers/crypto.js'
import { createPodKey } from '../../../../src/kubernetes/node/kubelet/drivers/pod-keys.js'
import { createObjectCache } from '../../../../src/kubernetes/node/kubelet/object-cache.js'
import { createPodCertificates } from '../../../../src/kubernetes/node/kubelet/pod-certificates.js'
import { type VolumeSources, volumeContent } from '../../../../src/kubernetes/node/kubelet/volumes.js'
import { createControllerHarness } from '../../../support/controller-harness.js'
import type { Loose } from '../../../support/resource-harness.js'
import { createResourceHarness } from '../../../support/resource-harness.js'

const requests = 'podcertificaterequests.certificates.k8s.io'
const projection = { signerName: 'example.com/s', keyType: 'ED25519', credentialBundlePath: 'all.pem', keyPath: 'key.pem' }
const pod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'p', namespace: 'default', uid: 'p-uid' },
  spec: { serviceAccountName: 'default', containers: [] },
} as unknown as Pod
const minute = 60_000

t.test('a volume gets the issued certificate, which is refreshed when due', async (t) => {
  const harness = createControllerHarness('pod certificates', { served: { apisOn: ['certificates.k8s.io/v1beta1'] } })
  const { request: stub } = await createPodKey('ED25519')
  const { caCertificate, caKey } = createPki({ clusterName: 'x', dnsNames: [], ipAddresses: [] })
  const authority = authorityOf(caCertificate, caKey, controllerCrypto)
  await harness.api.put('serviceaccounts', {
    apiVersion: 'v1',
    kind: 'ServiceAccount',
    metadata: { name: 'default', namespace: 'default' },
  })
  const { context, client } = harness.actor('kubelet-n1')
  const events: string[] = []
  let keys = 0
  const certificates = createPodCertificates({
    config: {},
    context,
    client,
    objects: createObjectCache(client, harness.clock, context.resets),
    recorder: { event: (_object, _type, reason) => events.push(reason) },
    node: () => ({ metadata: { name: 'n1', uid: 'n-uid' } }),
    createKey: async () => ({ key: `key ${++keys}\n`, request: stub }),
  })
  const podCertificate: VolumeSources['podCertificate'] = (place, source) => certificates.credentials(pod, place, source)
  const read = async (): Promise<string[]> => {
    const volume = { name: 'v', projected: { sources: [{ podCertificate: projection }] } }
    let isDone = false
    const reading = volumeContent(volume, { pod, podCertificate } as unknown as VolumeSources).finally(() => {
      isDone = true
    })
    // API calls take virtual time, so the clock must be advanced.
    const [content] = await Promise.all([reading, harness.until('it is read', () => isDone)])
    return content.type === 'files' ? content.files.map(({ path, bytes }) => `${path} ${new TextDecoder().decode(bytes)}`) : []
  }
  /** Acts as the signer: sets a condition on the newest request. */
  const sign = async (type: string): Promise<void> => {
    const request = harness.api.all(requests).at(-1) as Loose
    const now = Math.floor(harness.clock.now() / 1000) * 1000
    // The signer backdates a certificate by five minutes.
    const validity = { usages: ['client auth'], now: now + 5 * minute, durationMs: 55 * minute }
    const certificateChain = issue(certificateRequestIn(Buffer.from(stub, 'base64')), authority, controllerCrypto, validity)
    const times = { notBefore: formatTime(now), beginRefreshAt: formatTime(now + 30 * minute), notAfter: formatTime(now + 60 * minute) }
    const conditions = [{ type, status: 'True', reason: 'R', message: 'm', lastTransitionTime: formatTime(now) }]
    await harness.api.putStatus(requests, {
      ...request,
      status: { conditions, ...(type === 'Issued' ? { certificateChain, ...times } : {}) },
    })
  }

  const waiting = { message: 'credential bundle is not issued yet' }
  await t.rejects(read(), waiting)
  await t.rejects(read(), waiting)
  t.match(harness.api.all(requests), [
    {
      metadata: { name: /^req-/, ownerReferences: [{ kind: 'Pod', uid: 'p-uid' }] },
      spec: { signerName: 'example.com/s', podUID: 'p-uid', serviceAccountName: 'default', nodeName: 'n1', nodeUID: 'n-uid' },
    },
  ])
  t.equal(certificates.nextRefreshAt(), Number.POSITIVE_INFINITY)
  await sign('Issued')
  const [first = '', key] = await read()
  t.match(first, /^all.pem key 1\n-----BEGIN CERTIFICATE-----/)
  t.equal(key, 'key.pem key 1\n')
  const leftMs = certificates.nextRefreshAt() - harness.clock.now()
  t.ok(leftMs > 29 * minute && leftMs <= 35 * minute, 'settled() can list the refresh')

  await harness.run(29 * minute)
  await read()
  t.equal(harness.api.all(requests).length, 1, 'no refresh before beginRefreshAt')
  await harness.run(7 * minute)
  t.equal((await read())[0], first, 'the old certificate is served until a new one is issued')
  t.equal(harness.api.all(requests).length, 2)
  await harness.run(10 * minute)
  await read()
  await harness.run(20 * minute)
  await read()
  t.same(events, ['CertificateOverdueForRefresh', 'CertificateExpired'])
  await sign('Issued')
  t.match((await read())[1], 'key.pem key 2\n')

  await harness.run(36 * minute)
  await read()
  await sign('Denied')
  const refusal = { message: 'PodCertificateRequest was permanently denied: reason="R" message="m"' }
  await t.rejects(read(), refusal)
  await t.rejects(read(), refusal)
  t.equal(events.at(-1), 'Denied')
  t.equal(harness.api.all(requests).length, 3, 'a denied request is not retried')
  certificates.forget('p-uid')
  await t.rejects(read(), waiting)
  harness.stop()
})

t.test('the API server accepts every key type, and drops the projections when their APIs are off', async (t) => {
  const registry = builtinRegistry({ apisOn: Object.keys(disabledTables) })
  const harness = await createResourceHarness({ registry, verify: verifySignature })
  for (const type of ['RSA3072', 'RSA4096', 'ECDSAP256', 'ECDSAP384', 'ECDSAP521', 'ED25519']) {
    const { key, request } = await createPodKey(type)
    t.ok(createPublicKey(key))
    await harness.must(201, 'POST', '/apis/certificates.k8s.io/v1beta1/namespaces/default/podcertificaterequests', {
      metadata: { generateName: 'req-' },
      spec: {
        signerName: 'example.com/s',
        podName: 'p',
        podUID: 'p-uid',
        serviceAccountName: 'default',
        serviceAccountUID: 'a-uid',
        nodeName: 'n1',
        nodeUID: 'n-uid',
        stubPKCS10Request: request,
      },
    })
  }
  await t.rejects(createPodKey('constructor'), { message: 'unknown key type "constructor"' })
  harness.stop()

  const plain = await createResourceHarness()
  await plain.must(201, 'POST', '/api/v1/namespaces/default/serviceaccounts', { metadata: { name: 'default' } })
  const sources = [{ podCertificate: projection }, { clusterTrustBundle: { name: 'b', path: 'b' } }, { configMap: { name: 'c' } }]
  const spec = { containers: [{ name: 'c', image: 'i' }], volumes: [{ name: 'v', projected: { sources } }] }
  const made = await plain.must(201, 'POST', '/api/v1/namespaces/default/pods', { metadata: { name: 'p' }, spec })
  t.same(made.spec.volumes[0].projected.sources, [{}, {}, { configMap: { name: 'c' } }])
  plain.stop()
})
