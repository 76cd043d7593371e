/** A forwarding rule from an address of this machine to endpoints. The proxy's table and the kubelet's hostPorts consist of these. */

export type ForwardProtocol = 'TCP' | 'UDP'

export interface Target {
  readonly ip: string
  readonly port: number
  readonly node: string
}

export interface Forward {
  readonly protocol: ForwardProtocol
  readonly ip: string
  readonly port: number
  /** `namespace/name:port name`, for messages. */
  readonly service: string
  /** Sorted by address, and never empty. */
  readonly targets: readonly Target[]
  /**
   * 'client' uses only the targets on the client's node, and 'all' uses any. A restriction to one fixed node is already applied to
   * `targets`.
   */
  readonly reach: 'all' | 'client'
  /** How long a client sticks to its endpoint after its last connection. 0 disables session affinity. */
  readonly affinitySeconds: number
}

/** Identifies the listening address. Two forwards with the same key conflict. */
export function forwardKey({ protocol, ip, port }: Pick<Forward, 'protocol' | 'ip' | 'port'>): string {
  return `${protocol}/${ip}:${port}`
}

/** A node's pod range, for finding the node that a client is on. */
export interface NodeRange {
  readonly node: string
  readonly podCidr: string
}
