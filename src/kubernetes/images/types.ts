/** The image store's public types. */

/** The defaults that an image sets for its containers. Unset strings are empty. */
export interface ImageConfig {
  /** The program to run. A container's `command` replaces it. */
  readonly entrypoint: readonly string[]
  /** The default arguments. A container's `args` replace them. */
  readonly cmd: readonly string[]
  /** Environment variables, each as `NAME=VALUE`. */
  readonly env: readonly string[]
  /** `name` or `uid`, optionally followed by `:group` or `:gid`. */
  readonly user: string
  /** The directory in which the program starts. */
  readonly workingDir: string
  /** The signal that stops the container, such as `SIGQUIT`. */
  readonly stopSignal: string
  /** The paths that the image declares as volumes. */
  readonly volumes: readonly string[]
  /** The declared ports, such as `80/tcp`. */
  readonly exposedPorts: readonly string[]
  /** The image's labels. */
  readonly labels: Readonly<Record<string, string>>
}

export interface Image {
  /** The digest of the image's configuration. */
  readonly id: string
  /** Full names, such as `docker.io/library/nginx:latest`. */
  readonly repoTags: readonly string[]
  /** Names with a manifest's digest, such as `docker.io/library/nginx@sha256:...`. */
  readonly repoDigests: readonly string[]
  /** Names with a digest that `trustDigest` accepted without proof. Absent if there are none. */
  readonly unverifiedDigests?: readonly string[]
  /** In a cluster's store, those of its names that all clusters share. Absent if there are none. */
  readonly sharedNames?: readonly string[]
  /** Bytes of the layers as downloaded or imported. */
  readonly size: number
  /** When it was built, if its configuration says so. */
  readonly created?: string
  /** Such as `linux/amd64`. */
  readonly platform: string
  /** Whether one of its names came from an archive. Such a name is never looked up in a registry. */
  readonly imported: boolean
  /** The defaults that it sets for its containers. */
  readonly config: ImageConfig
}

/** As CRI's AuthConfig. */
export interface RegistryCredential {
  /** The user's name at the registry. */
  readonly username?: string | undefined
  /** The password or access token that goes with `username`. */
  readonly password?: string | undefined
  /** An OAuth 2 refresh token, exchanged at the registry's token server. */
  readonly identityToken?: string | undefined
  /** A bearer token, sent to the registry as it is. */
  readonly registryToken?: string | undefined
}

export interface ImageProgress {
  /** What is being done with the item. */
  readonly phase: 'download' | 'read' | 'verify' | 'unpack'
  /** A layer's digest, or the archive's path in the `read` phase. */
  readonly item: string
  /** The bytes of the item that are done. */
  readonly bytes: number
  /** The item's size in bytes, or 0 if it is unknown, as for a pipe. */
  readonly total: number
}

export interface TransferOptions {
  /** Aborting it cancels the call. */
  readonly signal?: AbortSignal | undefined
  /** Called as layers are transferred, verified and unpacked. */
  readonly onProgress?: ((progress: ImageProgress) => void) | undefined
}

export interface PullOptions extends TransferOptions {
  /** As a container's imagePullPolicy. Default: `Always`. */
  readonly policy?: 'Always' | 'IfNotPresent' | 'Never' | undefined
  /** Tried in order, before those of Docker's config.json. */
  readonly credentials?: readonly RegistryCredential[] | undefined
  /** Also unpack the layers, so that a container or acquire() does not wait for that. */
  readonly unpack?: boolean | undefined
}

export interface ImportOptions extends TransferOptions {
  /** Replaces the names in the archive, which must then hold one image. A digest in it must be that of the image's manifest or index. */
  readonly tag?: string | undefined
  /** Accepts the digest in `tag` even if the archive cannot prove it, as after `docker save`. Pods that use it then get a warning. */
  readonly trustDigest?: boolean | undefined
}

/** Keeps an image in the store until it is released, the store is closed, or this process ends. */
export interface ImageLease {
  /** The leased image. */
  readonly image: Image
  /** All layers flattened into one directory. It is shared: do not write to it. */
  readonly rootfs: string
  /** False when this process cannot use some of the image's uids or gids. Those files belong to the current user. */
  readonly ownersPreserved: boolean
  /** File capabilities and other extended attributes that could not be restored. */
  readonly warnings: readonly string[]
  /** Ends the lease, so that the image can be deleted. */
  release(): Promise<void>
}

export interface LayerLease extends Omit<ImageLease, 'rootfs'> {
  /** Lower directories for overlayfs, the top one first. They have whiteouts, but no opaque directories. */
  readonly layers: readonly string[]
}

export interface ImageRemoval {
  /** The names that were removed. */
  readonly untagged: readonly string[]
  /** The ids of the deleted images. */
  readonly deleted: readonly string[]
  /** The disk space that was freed. */
  readonly reclaimedBytes: number
}

export interface ImageStoreOptions {
  /** Default: $TROUPE_IMAGE_DIR, else $XDG_DATA_HOME/troupe/.images. */
  readonly dir?: string | undefined
  /** A cluster's `dataDir`. New names then belong to that cluster, which also sees the shared ones. Default: only the shared names. */
  readonly dataDir?: string | undefined
  /** Comma-separated `REGISTRY=URL` pairs. Default: $TROUPE_REGISTRY_MIRRORS. */
  readonly mirrors?: string | undefined
  /** The largest image accepted, compressed or not. Default: $TROUPE_IMAGE_MAX_BYTES, else 32 GiB. */
  readonly maxImageBytes?: number | undefined
  /** Read settings from these variables instead of process.env. */
  readonly env?: Environment | undefined
}

export type Environment = Readonly<Record<string, string | undefined>>

/** A `reference` is a name with an optional tag or digest, or an image id. */
export interface ImageStore {
  /** Path of the store's directory. */
  readonly dir: string
  /** Looks an image up in the store, without contacting a registry. */
  get(reference: string): Promise<Image | undefined>
  /** Lists the stored images. */
  list(): Promise<Image[]>
  /** Downloads an image from its registry, unless the pull policy lets a stored one serve. */
  pull(reference: string, options?: PullOptions): Promise<Image>
  /** Adds the images of an OCI layout directory, or of a `docker save` or OCI archive, plain or compressed with gzip or zstd. */
  import(archive: string | AsyncIterable<Uint8Array>, options?: ImportOptions): Promise<Image[]>
  /** Unpacks a stored image into one directory, and keeps it until the lease is released. */
  acquire(reference: string, options?: TransferOptions): Promise<ImageLease>
  /** Removes a tag, and the image with its last tag. Throws `ImageInUse` instead of deleting a leased image. */
  remove(reference: string): Promise<ImageRemoval>
  /** Deletes untagged images, or all images with `all`, and the leftovers of interrupted pulls. Leased images and other clusters' stay. */
  prune(options?: { readonly all?: boolean | undefined }): Promise<ImageRemoval>
  /** Aborts running operations and releases all leases. An open store does not keep the process alive. */
  close(): Promise<void>
}

/** The store as the container runtime uses it. */
export interface LayeredImageStore extends ImageStore {
  /** Call it when the cluster starts. If its data directory was moved or copied, the store learns that it needs those layers. */
  keepClusterLayers(): Promise<void>
  /** With `flattened`, the lease has exactly one layer, without whiteouts. */
  acquireLayers(reference: string, options?: { readonly flattened?: boolean }): Promise<LayerLease>
}
