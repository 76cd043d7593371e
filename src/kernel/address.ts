/**
 * Identifies one incarnation of an actor. A message addressed to a dead incarnation becomes a dead letter and is never delivered to its
 * successor.
 */

export interface Address {
  /** The kind of actor: 'store-replica', 'apiserver', 'controller', 'kubelet', ... */
  readonly role: string
  /** Unique in the cluster: 'store-1', 'deployment-controller', 'kubelet-node-1', ... */
  readonly name: string
  /** Starts at 1 and increases with every restart. */
  readonly incarnation: number
}

/** Formats an address as `role/name#incarnation`. */
export function formatAddress({ role, name, incarnation }: Address): string {
  return `${role}/${name}#${incarnation}`
}

/** Whether both are the same incarnation of the same actor. */
export function sameAddress(a: Address, b: Address): boolean {
  return a.name === b.name && a.incarnation === b.incarnation && a.role === b.role
}
