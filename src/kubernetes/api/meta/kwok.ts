/** The annotation with which kwok's users, Karpenter and Cluster Autoscaler ask for a simulated node. */

export const kwokAnnotation = 'kwok.x-k8s.io/node'
export const kwokCapacityDefault = { cpu: '1k', memory: '1Ti', pods: '1M' }

interface Annotated {
  readonly metadata: { readonly annotations?: Readonly<Record<string, string>> | undefined }
}

/** Whether the node asks to be simulated. This is the same test as the selector in kwok's own manifests. */
export const isKwokNode = (node: Annotated | undefined): boolean => node?.metadata.annotations?.[kwokAnnotation] === 'fake'
