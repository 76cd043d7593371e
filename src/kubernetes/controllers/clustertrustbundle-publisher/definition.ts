import type { ControllerDefinition } from '../framework/definition.js'

export const trustBundlePublisherDefinition = {
  name: 'kube-apiserver-serving-clustertrustbundle-publisher-controller',
  serviceAccount: 'kube-apiserver-serving-clustertrustbundle-publisher',
  requiresApi: ['certificates.k8s.io/v1alpha1', 'certificates.k8s.io/v1beta1', 'certificates.k8s.io/v1'],
  requiresGate: 'ClusterTrustBundle',
  rules: [
    {
      apiGroups: ['certificates.k8s.io'],
      resources: ['signers'],
      verbs: ['attest'],
      resourceNames: ['kubernetes.io/kube-apiserver-serving'],
    },
    { apiGroups: ['certificates.k8s.io'], resources: ['clustertrustbundles'], verbs: ['create', 'delete', 'list', 'update', 'watch'] },
    { apiGroups: ['', 'events.k8s.io'], resources: ['events'], verbs: ['create', 'patch', 'update'] },
  ],
} as const satisfies ControllerDefinition
