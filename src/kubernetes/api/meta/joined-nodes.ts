/** Names that the control plane and the nodes of `troupe join` agree on. */

/** On each joined Node. The value identifies the data directory that owns the name. */
export const joinedLabel = 'troupe.dev/joined'

/** Hosts route the pod range of a Node to its InternalIP if this label is 'routes'. */
export const podNetworkLabel = 'troupe.dev/pod-network'

/**
 * The only name for which a serving certificate is approved automatically. A node chooses its own addresses, so a certificate for
 * those would let it impersonate the API server.
 */
export const kubeletServerName = (node: string): string => `${node}.kubelet.invalid`

/** Node annotation: 'https' for a Troupe kubelet that listens on a port, otherwise 'messages'. */
export const transportAnnotation = 'troupe.dev/kubelet-transport'
