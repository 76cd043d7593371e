/** The option `containerdRegistry`, which the translation of kind's files writes and the image store reads. */

/** The table `registry` of containerd's config.toml. Paths are those of a node. */
export interface ContainerdRegistry {
  /** Folders with a hosts.toml for each registry. Default: /etc/containerd/certs.d and /etc/docker/certs.d. */
  readonly configPath?: readonly string[]
  /** The URLs to try before a registry. The registry `*` stands for all that have no entry. */
  readonly mirrors?: readonly { readonly registry: string; readonly endpoints: readonly string[] }[]
  /** The TLS settings of registries and of `mirrors`, by HOST[:PORT]. */
  readonly tls?: readonly {
    readonly host: string
    readonly skipVerify?: boolean
    readonly caFile?: string
    readonly certFile?: string
    readonly keyFile?: string
  }[]
}
