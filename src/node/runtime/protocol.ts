/** The requests that the cluster sends to a runtime's server, other than the calls of its kubelets. */
import type { NodeMount } from '../../base/node-mappings.js'

/** Asks the oci runtime's server to prepare a command on a node. */
export interface NodeShellRequest {
  readonly node: string
  /** The node's directory. */
  readonly directory: string
  readonly mounts: readonly NodeMount[]
  /** Paths on the node that the command may want to create. */
  readonly paths: readonly string[]
  /** Whether all of the machine's files are mounted read-only. Otherwise only its system directories are, such as /usr and /etc. */
  readonly protectsMachine: boolean
}
