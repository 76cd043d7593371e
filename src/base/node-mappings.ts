/** The parsed options `publish` and `nodeMounts`, which map ports and paths of this machine to those of a node. */

/** A port of this machine that leads to a port of the cluster. */
export interface PublishedPort {
  /** The protocol of both ports. */
  readonly protocol: 'TCP' | 'UDP'
  /** The IP address on this machine. */
  readonly address: string
  /** The port on this machine. */
  readonly hostPort: number
  /** The port in the cluster. */
  readonly port: number
  /** The node that gets the traffic. Default: the first node that serves the port. */
  readonly node?: string
  /** The address of the load balancer that gets the traffic, if one was named. */
  readonly loadBalancer?: string
}

export interface NodeMount {
  /** The path on this machine. */
  readonly hostPath: string
  readonly nodePath: string
  readonly readOnly: boolean
  /** Whether file systems that are later mounted below `hostPath` on this machine must also appear in the node. */
  readonly propagates?: boolean
  /** The node that gets the mount. Default: every node. */
  readonly node?: string
}

/** A path of this machine that the nodes show at the same place. */
export interface MachinePath {
  readonly path: string
  readonly readOnly: boolean
}

/** Whether a normalized path of a node is `parent` or lies below it. */
export const isAtOrBelow = (path: string, parent: string): boolean => `${path}/`.startsWith(`${parent}/`)
