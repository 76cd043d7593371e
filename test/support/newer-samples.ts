/** A valid object of each default kind that test/oracle/seeded/samples.yaml lacks, because the server that it is compared with does. */
import { podCertificates, trustAnchors } from './certificates.js'
import type { Loose } from './resource-harness.js'

export async function newerSamples(): Promise<Loose[]> {
  const sample = (group: string, kind: string, spec: object) => ({
    apiVersion: `${group}.k8s.io/v1`,
    kind,
    metadata: { name: 'sample' },
    spec,
  })
  const { request } = await podCertificates('pod-uid', Date.now())
  const names = { signerName: 'example.com/signer', podName: 'p', serviceAccountName: 'default', nodeName: 'n' }
  const resourceRules = [{ operations: ['CREATE'], apiGroups: ['a.test'], apiVersions: ['v9'], resources: ['as'] }]
  return [
    sample('certificates', 'ClusterTrustBundle', { trustBundle: (await trustAnchors()).anchor }),
    sample('certificates', 'PodCertificateRequest', {
      ...names,
      podUID: 'pod-uid',
      serviceAccountUID: 'a',
      nodeUID: 'n',
      stubPKCS10Request: request,
    }),
    sample('resource', 'DeviceTaintRule', { deviceSelector: { driver: 'a.test' }, taint: { key: 'a', effect: 'NoExecute' } }),
    sample('storagemigration', 'StorageVersionMigration', { resource: { group: '', resource: 'configmaps' } }),
    sample('admissionregistration', 'MutatingAdmissionPolicy', {
      matchConstraints: { resourceRules },
      mutations: [{ patchType: 'JSONPatch', jsonPatch: { expression: '[JSONPatch{op: "remove", path: "/a"}]' } }],
      reinvocationPolicy: 'Never',
    }),
    sample('admissionregistration', 'MutatingAdmissionPolicyBinding', { policyName: 'absent' }),
  ]
}
