/** The public interface of federation; see docs/guides/machines.md. */

/** A cluster that has joined a federation hub. */
export interface FederationMember {
  /** The name under which it joined. */
  readonly name: string
  /** The URL of its API server. */
  readonly server: string
  /** Whether the hub considers it healthy. */
  readonly ready: boolean
  /** Why the member is not ready. */
  readonly message?: string
  /** Its Kubernetes version, once the hub has reached it. */
  readonly version?: string
  /** Labels by which policies can select it. */
  readonly labels: Readonly<Record<string, string>>
}

export interface MemberCallOptions {
  /** Aborting it cancels the call. */
  readonly signal?: AbortSignal
  /** The time limit of the call, in milliseconds. Default 60,000. */
  readonly timeoutMs?: number
}

export interface JoinMemberOptions extends MemberCallOptions {
  /** The member's kubeconfig, as a path or as text. Its credentials are stored on the hub. */
  readonly kubeconfig: string
  /** The context in that kubeconfig. Default: the current one. */
  readonly context?: string
  /** Labels by which policies can select the member. */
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
  /** Lists the members and their health. */
  members(options?: MemberCallOptions): Promise<FederationMember[]>
}
