/** The requests that the cluster sends to a runtime's server, other than the calls of its kubelets. */
import type { Container, NodePath } from './runtime.js'

/** Asks the oci runtime's server to prepare a command on a node. */
export interface NodeShellRequest {
  readonly node: string
  /** The node's root. */
  readonly root: NodePath
  /** Paths on the node that the command may want to create. */
  readonly paths: readonly string[]
}

/** What a node's `crictl` lists. All nodes have the cluster's images. */
export interface NodeContents {
  readonly images: readonly {
    readonly id: string
    readonly repoTags: readonly string[]
    readonly repoDigests: readonly string[]
    readonly size: number
  }[]
  /** `imageId` is an image's `id`. */
  readonly containers: readonly (Container & { readonly pod: string; readonly namespace: string })[]
}
