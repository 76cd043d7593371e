/** Tests the clusterTrustBundle volume projection. */
import t from 'tap'
import type { Pod } from '../../../../src/kubernetes/api/types/core-v1.js'
import { type VolumeSources, volumeContent } from '../../../../src/kubernetes/node/kubelet/volumes.js'
import { trustAnchors } from '../../../support/certificates.js'

t.test('a projection has the deduplicated certificates of a signer or of one bundle', async (t) => {
  const { anchor, other } = await trustAnchors()
  const bundle = (name: string, trustBundle: string, labels = {}, signerName?: string) => ({
    apiVersion: 'certificates.k8s.io/v1beta1',
    kind: 'ClusterTrustBundle',
    metadata: { name, labels },
    spec: { trustBundle, signerName },
  })
  const bundles = [
    bundle('a.b:c:one', `about it\n${anchor}`, { live: 'yes' }, 'a.b/c'),
    bundle('a.b:c:two', `${anchor}${other}`, { live: 'yes' }, 'a.b/c'),
    bundle('a.b:c:old', other, {}, 'a.b/c'),
    bundle('free', other),
  ]
  const read = async (source: object, served = true): Promise<string> => {
    const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'p' }, spec: { containers: [] } } as unknown as Pod
    const sources = { pod, trustBundles: async () => (served ? bundles : undefined) } as unknown as VolumeSources
    const projected = { sources: [{ clusterTrustBundle: { path: 'ca.crt', ...source } }] }
    const content = await volumeContent({ name: 'v', projected }, sources)
    if (content.type !== 'files') throw new Error(content.type)
    return new TextDecoder().decode(content.files[0]?.bytes)
  }
  const both = [anchor, other].map((pem) => pem.trim()).sort()
  const parts = (pem: string): string[] => (pem.match(/-----BEGIN[\s\S]*?END CERTIFICATE-----/g) ?? []).sort()
  const signerName = 'a.b/c'
  t.same(parts(await read({ signerName, labelSelector: { matchLabels: { live: 'yes' } } })), both)
  t.same(parts(await read({ name: 'free' })), [other.trim()])
  t.equal(await read({ name: 'none', optional: true }), '')
  await t.rejects(read({ name: 'none' }), {
    message: 'while getting ClusterTrustBundle: clustertrustbundle.certificates.k8s.io "none" not found',
  })
  const zero = 'combination of signerName and labelSelector matched zero ClusterTrustBundles'
  await t.rejects(read({ signerName }), { message: zero }, 'an absent selector selects nothing')
  await t.rejects(read({ name: 'free' }, false), { message: /not supported/ })
})
