/** How the API server reaches kubelets over HTTPS. Certificates and keys are PEM. */

/** The --kubelet-* flags. */
export interface KubeletClientSettings {
  readonly ca?: string | undefined
  readonly client?: { readonly certificate: string; readonly key: string } | undefined
  readonly addressTypes?: readonly string[] | undefined
  /** For Nodes that report no port. */
  readonly port?: number | undefined
  /** For the TCP and TLS handshakes. 0 disables it. */
  readonly timeoutMs?: number | undefined
}

/** The cluster's CA, and the default client certificate. */
export interface KubeletClientPki {
  readonly ca: string
  readonly client: KubeletClientSettings['client']
}
