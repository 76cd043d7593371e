/** The public interface of federation; see docs/guides/machines.md. */

export interface FederationMember {
  readonly name: string
  readonly server: string
  readonly ready: boolean
  /** Why the member is not ready. */
  readonly message?: string
  readonly version?: string
  readonly labels: Readonly<Record<string, string>>
}

export interface MemberCallOptions {
  readonly signal?: AbortSignal
  /** Default 60,000. */
  readonly timeoutMs?: number
}

export interface JoinMemberOptions extends MemberCallOptions {
  /** The member's kubeconfig, as a path or as text. Its credentials are stored on the hub. */
  readonly kubeconfig: string
  /** Default: the current context. */
  readonly context?: string
  readonly labels?: Readonly<Record<string, string>>
}

export interface UnjoinMemberOptions extends MemberCallOptions {
  /** Does not contact the member, and leaves the propagated objects there. */
  readonly keepResources?: boolean
}

/** Every method throws 'NotAHub' on a cluster that was started without the `federation` option. */
export interface Federation {
  /** Registers a member, or updates its address and credentials, and resolves when it is ready. Throws 'MemberUnreachable', 'AlreadyExists'. */
  join(name: string, options: JoinMemberOptions): Promise<FederationMember>
  /** Deletes the propagated objects from a member and removes it. Throws 'NoSuchMember', 'MemberUnreachable'. */
  unjoin(name: string, options?: UnjoinMemberOptions): Promise<void>
  members(options?: MemberCallOptions): Promise<FederationMember[]>
}
