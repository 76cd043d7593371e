/** What controllers add to a cluster's first objects. The API server and the kubelet can create those objects with it. */

export const rootCaConfigMap = {
  name: 'kube-root-ca.crt',
  descriptionAnnotation: 'kubernetes.io/description',
  description:
    'Contains a CA bundle that can be used to verify the kube-apiserver when using internal endpoints such as the internal service IP or kubernetes.default.svc. No other usage is guaranteed across distributions of Kubernetes clusters.',
} as const

export const serviceCidrFinalizer = 'networking.k8s.io/service-cidr-finalizer'

export const nodeTtlAnnotation = 'node.alpha.kubernetes.io/ttl'
/** The TTL is 0 in a cluster with up to this many nodes. */
export const zeroTtlNodesMax = 100
