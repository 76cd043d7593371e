/** The ports and paths of this machine that stand for those of a node: the parsed options `publish` and `nodeMounts`. */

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
  /** The node that gets the traffic. Absent: the first that serves the port. */
  readonly node?: string
  /** The address of the load balancer that gets the traffic, if one was named. */
  readonly loadBalancer?: string
}

export interface NodeMount {
  /** On this machine. */
  readonly hostPath: string
  readonly nodePath: string
  readonly readOnly: boolean
  /** Mounts that this machine makes below `hostPath` later must reach the node. */
  readonly propagates?: boolean
  /** Absent: every node. */
  readonly node?: string
}

/** Whether a normalized path of a node is `parent` or lies below it. */
export const isAtOrBelow = (path: string, parent: string): boolean => `${path}/`.startsWith(`${parent}/`)
