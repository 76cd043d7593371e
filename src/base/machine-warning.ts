/** Something that a runtime's server cannot do on this machine. */
export interface MachineWarning {
  readonly kind: 'cgroups' | 'overlayfs' | 'egress' | 'namespaces'
  readonly message: string
  /** Its trial timed out, so the machine may only be slow. */
  readonly isTimeout?: boolean | undefined
}
