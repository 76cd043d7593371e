/** The type of the option `containerdRegistry`. It is filled from kind's configuration file, and read by the image store. */

/** The table `registry` of containerd's config.toml. Its paths refer to a node's file system. */
export interface ContainerdRegistry {
  /** Folders with a hosts.toml for each registry. Default: /etc/containerd/certs.d and /etc/docker/certs.d. */
  readonly configPath?: readonly string[]
  /** The mirror URLs to try before each registry. The entry for `*` applies to every registry without its own entry. */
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
