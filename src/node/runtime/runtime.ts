/**
 * The Runtime port: what a kubelet asks of whatever runs containers. Its shape is that of the Container Runtime Interface
 * (k8s.io/cri-api runtime/v1), so that a real runtime can stand behind it: sandboxes, containers in them, one list to
 * find everything again after a kubelet's crash, and events so that nobody has to poll.
 *
 * What CRI leaves to the kubelet because both see one file system is asked here as well (logs, termination messages),
 * because a behaviour touches no file.
 *
 * Errors are CodedErrors: 'NotFound' (no such sandbox or container), 'ImagePull' (nothing can run this image),
 * 'InvalidImageName' and 'ErrImageNeverPull' (the waiting reasons of those names), 'CreateContainerConfig',
 * 'CreateContainer' and 'StartContainer' (message is the text for the container's status), 'RuntimeDown' (nobody answers).
 *
 * Read next: drivers/process/client.ts (real processes), simulated.ts (stage tables).
 */

/** Abilities that pod fields depend on. kubelet/pod-fields.ts maps each field to one of them. */
export type RuntimeFeature =
  /** Pulls real images, so pull policies and pull secrets apply. */
  | 'images'
  /** User and group ids other than 0: runAsUser, runAsGroup, supplementalGroups and fsGroup. */
  | 'users'
  | 'capabilities'
  | 'privileged'
  | 'noNewPrivileges'
  | 'readOnlyRootFilesystem'
  /** Profiles of type RuntimeDefault and Localhost. Unconfined needs no feature. */
  | 'seccomp'
  | 'appArmor'
  | 'seLinux'
  | 'sysctls'
  /** hostUsers: false, which procMount: Unmasked requires. */
  | 'userNamespaces'
  /** The PID namespace modes 'pod' and 'target'. */
  | 'sharedProcessNamespace'
  | 'hostPID'
  | 'hostIPC'
  /** A hostname, /etc/hosts and /etc/resolv.conf per pod. */
  | 'hostname'
  /** Volumes appear at their mountPath, read-only on request. */
  | 'mounts'
  | 'recursiveReadOnlyMounts'
  | 'mountPropagation'
  | 'blockDevices'
  /** CPU and memory limits, of containers and of whole pods. */
  | 'resourceLimits'
  | 'hugePages'

/** For each feature: true, or why it is unavailable and how to get it. The text appears in pod events. */
export type RuntimeFeatures = Readonly<Record<RuntimeFeature, true | string>>

/** What a runtime tells of itself. */
export interface RuntimeInfo {
  /** Container runtime name and version, as Node.status.nodeInfo.containerRuntimeVersion shows them: 'troupe-process'. */
  readonly name: string
  readonly version: string
  /** How well containers are isolated: 'ns', 'plain', 'simulated'. Shown as a node annotation. */
  readonly level: string
  /** What the level means on this machine, or why it is not a better one. */
  readonly reason: string
  /** Whether updateContainer() works. */
  readonly resizes: boolean
  readonly operatingSystem: string
  readonly architecture: string
  readonly osImage: string
  readonly kernelVersion: string
  readonly cpus: number
  readonly memoryBytes: number
  readonly ephemeralBytes: number
  /** Free at the moment, for node-pressure eviction. Absent: all of it. */
  readonly availableMemoryBytes?: number
  readonly availableEphemeralBytes?: number
  readonly machineId: string
  readonly bootId: string
  /** Absent: every feature is available. */
  readonly features?: RuntimeFeatures
  /** RuntimeClass handlers that this runtime implements besides its default, such as 'crun'. */
  readonly handlers?: readonly string[]
  /** Whether supplementalGroupsPolicy Strict works. Default: with the feature 'users'. */
  readonly strictGroups?: boolean
  /** Why only hostNetwork pods can start, such as a missing CNI configuration. */
  readonly networkProblem?: string | undefined
}

/** Whose namespaces a pod's containers use (CRI NamespaceOption). For the network see SandboxConfig.hostNetwork. */
export interface NamespaceModes {
  readonly pid: 'container' | 'pod' | 'node'
  readonly ipc: 'pod' | 'node'
  /** 'pod' for hostUsers: false. The runtime chooses the id range. */
  readonly user: 'pod' | 'node'
}

export interface PortMapping {
  readonly protocol: 'TCP' | 'UDP' | 'SCTP'
  readonly containerPort: number
  readonly hostPort: number
  /** Empty: every address of the node. */
  readonly hostIp: string
}

export interface SandboxConfig {
  readonly node: string
  readonly namespace: string
  readonly name: string
  readonly uid: string
  readonly attempt: number
  readonly hostname: string
  /** The pod's address; the node's own for pods on the host's network. */
  readonly ip: string
  readonly hostNetwork: boolean
  /** Host files bound over /etc/hosts and /etc/resolv.conf where the runtime can; absent: the host's own. */
  readonly hostsFile?: string
  readonly resolvConfFile?: string
  /** Who knows the cluster's names, as `ip:port`, in which domains short ones are, and whether resolvConfFile leads there as well. */
  readonly names?: { readonly server: string; readonly searches: readonly string[]; readonly inFile: boolean }
  /** Kernel parameters of the sandbox's own namespaces, by name with dots. */
  readonly sysctls?: Readonly<Record<string, string>>
  /** Default: pid 'container', ipc 'pod', user 'node'. */
  readonly namespaces?: NamespaceModes
  /** The container ports that have a hostPort. */
  readonly portMappings?: readonly PortMapping[]
  /** Limits on all containers together, overhead included. Present only for pods with spec.resources. */
  readonly resources?: ContainerResources
  /** One of RuntimeInfo.handlers. Absent: the default. */
  readonly runtimeHandler?: string
  /** These three are set only for the cri runtime. The directory holds every ContainerConfig.logPath. */
  readonly logDirectory?: string
  /** Whether the pod has a privileged container. */
  readonly privileged?: boolean
  /** The pod's annotations, which CNI plugins and runtime handlers may read. */
  readonly annotations?: Readonly<Record<string, string>>
  readonly labels: Readonly<Record<string, string>>
}

export interface Mount {
  /** Empty with `image`. */
  readonly hostPath: string
  /** The files of this image, which was pulled before; to be read only. */
  readonly image?: string
  readonly containerPath: string
  readonly readOnly: boolean
  /** A path below the volume's root. The runtime creates it if needed, with the root's mode, and refuses links that leave the volume. */
  readonly subPath?: string
  /** Also makes mounts below hostPath read-only. */
  readonly recursiveReadOnly?: boolean
  /** Absent: private. */
  readonly propagation?: 'HostToContainer' | 'Bidirectional'
  /** Applied to the whole volume before it is mounted. */
  readonly ownership?: VolumeOwnership
}

/** A pod's fsGroup: files get the group and group access, and directories also get setgid (upstream's SetVolumeOwnership). */
export interface VolumeOwnership {
  readonly fsGroup: number
  /** OnRootMismatch skips a volume whose root already has the group and mode. */
  readonly changePolicy: 'Always' | 'OnRootMismatch'
  /** Adds mode 0440 instead of 0660. Set for volumes that the kubelet generates. */
  readonly readOnly: boolean
}

/** A seccomp or AppArmor profile. `localhostRef` is the absolute path of a seccomp profile, or the name of an AppArmor one. */
export type SecurityProfile =
  | { readonly type: 'RuntimeDefault' | 'Unconfined' }
  | { readonly type: 'Localhost'; readonly localhostRef: string }

/** A file system in memory, as emptyDir volumes of the medium Memory are. */
export interface MemoryOptions {
  /** What it holds at most; absent: half of the machine's memory. */
  readonly sizeBytes?: number
  /** Who owns it, and everything made in it. */
  readonly group?: number
}

/** What of a securityContext the runtime is asked to do; pod and container level are merged already. */
export interface ContainerSecurity {
  readonly runAsUser?: number
  readonly runAsGroup?: number
  readonly supplementalGroups: readonly number[]
  readonly privileged: boolean
  readonly readOnlyRootFilesystem: boolean
  readonly noNewPrivileges: boolean
  readonly addCapabilities: readonly string[]
  readonly dropCapabilities: readonly string[]
  /** Strict leaves out the groups that the image's /etc/group gives the user. Default Merge. */
  readonly supplementalGroupsPolicy?: 'Merge' | 'Strict'
  /** Absent: unconfined. */
  readonly seccomp?: SecurityProfile
  readonly appArmor?: SecurityProfile
  readonly seLinux?: { readonly user?: string; readonly role?: string; readonly type?: string; readonly level?: string }
  /** Unmasked turns off the masked and read-only paths in /proc and /sys. */
  readonly procMount?: 'Default' | 'Unmasked'
}

/** What a container may use; absent: as much as there is. */
export interface ContainerResources {
  readonly memoryLimitBytes?: number
  /** Thousandths of a CPU. */
  readonly cpuLimitMillis?: number
  /** Its share where CPUs are short, in thousandths of one. */
  readonly cpuRequestMillis?: number
  /** Bytes by page size, as the resource name spells it: '2Mi', '1Gi'. */
  readonly hugePageLimits?: Readonly<Record<string, number>>
}

export interface ContainerConfig extends ContainerResources {
  readonly name: string
  /** How many containers of this name the pod had before: the restart count. */
  readonly attempt: number
  readonly image: string
  /** PulledImage.id of `image`. The tag may have moved since the pull. */
  readonly imageId?: string
  /** Overrides the image's entrypoint; empty: the image's. */
  readonly command: readonly string[]
  /** Overrides the image's arguments; empty: the image's, unless `command` is given. */
  readonly args: readonly string[]
  readonly workingDir?: string
  readonly env: readonly { readonly name: string; readonly value: string }[]
  readonly mounts: readonly Mount[]
  /** Absolute path of the log file, CRI format. */
  readonly logPath: string
  readonly stdin: boolean
  readonly stdinOnce: boolean
  readonly tty: boolean
  readonly terminationMessagePath: string
  readonly terminationMessagePolicy: 'File' | 'FallbackToLogsOnError'
  /** Sent by stopContainer in place of SIGTERM. */
  readonly stopSignal?: string
  readonly security: ContainerSecurity
  /** The container whose PID namespace this one joins (an ephemeral container's target). */
  readonly targetContainerId?: string
  /** Raw block volumes. */
  readonly devices?: readonly { readonly hostPath: string; readonly containerPath: string; readonly readOnly: boolean }[]
  /** By QoS class, -997 to 1000. A runtime that may not go so low uses its own score. */
  readonly oomScoreAdj?: number
  /** The pod expects this container to exit: it is an init container or belongs to a Job. Only the simulated runtime needs to know. */
  readonly runsToCompletion?: boolean
  readonly labels: Readonly<Record<string, string>>
}

export interface Sandbox {
  readonly id: string
  readonly config: SandboxConfig
  readonly createdAt: number
  readonly ready: boolean
}

export type ContainerState =
  | { readonly type: 'created' }
  | { readonly type: 'running'; readonly startedAt: number }
  | {
      readonly type: 'exited'
      readonly startedAt: number
      readonly finishedAt: number
      readonly code: number
      readonly signal?: number
      /** 'Completed', 'Error', 'OOMKilled', 'StartError'. */
      readonly reason: string
      readonly message: string
    }

export interface Container {
  readonly id: string
  readonly sandboxId: string
  readonly podUid: string
  readonly name: string
  readonly attempt: number
  readonly image: string
  readonly imageId: string
  readonly createdAt: number
  readonly logPath: string
  readonly labels: Readonly<Record<string, string>>
  readonly state: ContainerState
  /** The identity of the first process, for containerStatuses[].user. Known from creation on. */
  readonly user?: ContainerUser
}

export interface ContainerUser {
  readonly uid: number
  readonly gid: number
  readonly supplementalGroups: readonly number[]
}

export interface RuntimeState {
  readonly sandboxes: readonly Sandbox[]
  readonly containers: readonly Container[]
}

export type RuntimeEvent =
  /** A container changed state: started or exited. */
  | { readonly type: 'container'; readonly container: Container }
  /** The runtime is reachable (again), or its network's readiness has changed; list() before relying on anything. */
  | { readonly type: 'up' }
  /** The runtime is not reachable; what ran may be gone. */
  | { readonly type: 'down'; readonly reason: string }

export interface ExecResult {
  readonly code: number
  readonly stdout: Uint8Array
  readonly stderr: Uint8Array
  /** The command did not end in time and was killed. */
  readonly timedOut: boolean
}

export interface ExecOptions {
  readonly command: readonly string[]
  readonly stdin: boolean
  readonly tty: boolean
}

export type SessionOutput =
  | { readonly type: 'stdout' | 'stderr'; readonly bytes: Uint8Array }
  | { readonly type: 'exit'; readonly code: number; readonly message?: string }

/** One exec or attach. `output` ends with its 'exit' item. */
export interface Session {
  readonly output: AsyncIterable<SessionOutput>
  /** Resolves when the bytes are on their way. */
  write(bytes: Uint8Array): Promise<void>
  end(): void
  resize(width: number, height: number): void
  close(): void
}

/** A byte connection to a port of a pod. */
export interface Connection {
  /** Throws a CodedError if the connection breaks or is closed before the peer has ended it. */
  readonly input: AsyncIterable<Uint8Array>
  write(bytes: Uint8Array): Promise<void>
  end(): void
  close(): void
}

export interface PulledImage {
  /** As containerStatuses[].imageID shows it. */
  readonly id: string
  readonly sizeBytes: number
  /** The image's USER without its group: a uid (0 when unset) or a name. Absent when the runtime has no real image to ask. */
  readonly user?: number | string
  /** What runs in place of the image, for the pod's events. Absent for real images. */
  readonly standIn?: string
  /** What could not be unpacked, such as file capabilities. Each becomes a Warning event. */
  readonly warnings?: readonly string[]
}

export interface PullOptions {
  /** Never is also how the kubelet asks whether an image is present: it rejects with ErrImageNeverPull if not. */
  readonly policy: 'Always' | 'IfNotPresent' | 'Never'
  /** From the pod's imagePullSecrets, to be tried in order (CRI AuthConfig). */
  readonly credentials?: readonly {
    readonly username?: string | undefined
    readonly password?: string | undefined
    readonly identityToken?: string | undefined
    readonly registryToken?: string | undefined
  }[]
}

/** Bytes in use, in the order of the request. What does not exist uses 0. */
export interface DiskUsage {
  /** Of each container's writable layer. */
  readonly containers: readonly number[]
  readonly directories: readonly number[]
}

export interface ContainerStats {
  readonly id: string
  readonly podUid: string
  readonly name: string
  readonly cpuNanoseconds: number
  /** The working set. */
  readonly memoryBytes: number
  /** With all file cache, and with none. Known only for a container that has a cgroup. */
  readonly usageBytes?: number | undefined
  readonly rssBytes?: number | undefined
}

export interface Runtime {
  /**
   * The time that stamps containers and log lines, in milliseconds since the epoch. It is the machine's, so it differs from the kubelet's
   * after a clock advance or a clock fault. Absent where the runtime uses the kubelet's clock.
   */
  now?(): number
  info(): Promise<RuntimeInfo>
  /** Sandboxes and containers of this kubelet's node, dead ones included until they are removed. */
  list(): Promise<RuntimeState>
  /** Calls `listener` for every event of this node's containers until cancelled. */
  watch(listener: (event: RuntimeEvent) => void): { cancel(): void }
  /** Makes sure the image can run; `command` is what the container gives, for images that have no program of their own. */
  pullImage(image: string, command: readonly string[], options?: PullOptions): Promise<PulledImage>
  /** The images that are present, for Node.status.images. */
  listImages?(): Promise<readonly { readonly names: readonly string[]; readonly sizeBytes: number }[]>
  runSandbox(config: SandboxConfig): Promise<string>
  /** Present where the runtime assigns pod addresses. SandboxConfig.ip is then given only for the host's network. */
  sandboxAddress?(id: string): Promise<string>
  /**
   * Makes this directory a file system in memory that containers find when it is mounted, and nobody else; it goes with the
   * directory, or with the runtime. Once made it stays as it is. Resolves to whether this runtime can do it.
   */
  mountMemory(directory: string, options: MemoryOptions): Promise<boolean>
  /** Changes SandboxConfig.resources. Rejects with an Error whose message users see. */
  updateSandbox?(id: string, resources: ContainerResources): Promise<void>
  /** Kills what still runs in it. */
  stopSandbox(id: string): Promise<void>
  /** Also removes its containers. Unknown ids are no error. */
  removeSandbox(id: string): Promise<void>
  createContainer(sandboxId: string, config: ContainerConfig): Promise<string>
  startContainer(id: string): Promise<void>
  /** Gives a running container other resources. Rejects with an Error whose message users see. */
  updateContainer(id: string, resources: ContainerResources): Promise<void>
  /** Resolves when the container has exited: stop signal, then SIGKILL after `graceMs`. Stopped already: at once. */
  stopContainer(id: string, graceMs: number): Promise<void>
  /** Also forgets its log path, but leaves the log. Unknown ids are no error. */
  removeContainer(id: string): Promise<void>
  execSync(id: string, command: readonly string[], timeoutMs: number): Promise<ExecResult>
  exec(id: string, options: ExecOptions): Promise<Session>
  attach(id: string, options: Omit<ExecOptions, 'command'>): Promise<Session>
  /** A one-time URL on the runtime's own streaming server. The kubelet's HTTPS API passes connections through to it. */
  streamingUrl?(request: StreamingRequest): Promise<string>
  /** With `tls`, the certificate is not verified. With `localhost`, the connection is made inside the pod, as for port-forward. */
  dial(sandboxId: string, port: number, options?: { readonly tls?: boolean; readonly localhost?: boolean }): Promise<Connection>
  /**
   * The log file as it is, CRI lines in chunks that need not end at line ends. `tailLines` starts at the last so many
   * lines. With `follow` it goes on until `finished` says so and the file is read; rotated files are followed.
   */
  readLog(
    path: string,
    options: {
      readonly follow: boolean
      readonly tailLines?: number
      /** Without `tailLines`, starts with the rotated files that may have lines from this time on. */
      readonly since?: number | undefined
      readonly finished: () => boolean
      readonly signal: AbortSignal
    },
  ): AsyncIterable<Uint8Array>
  /** Removes a directory of logs, or one log. */
  removeLogs(directory: string): Promise<void>
  stats(): Promise<readonly ContainerStats[]>
  /** Measured by the runtime, because the kubelet may lack access to files that containers wrote. */
  diskUsage?(containers: readonly string[], directories: readonly string[]): Promise<DiskUsage>
  /** The text of a regular file in a volume, at most 1 MiB; null if there is none. Refuses links that leave the volume. */
  readVolumeFile?(volume: string, path: string): Promise<string | null>
  /** Lets go of the runtime, not of what runs in it. */
  close(): void
}

/** `id` is a container's, or for portForward a sandbox's. */
export type StreamingRequest =
  | {
      readonly type: 'exec' | 'attach'
      readonly id: string
      readonly command: readonly string[]
      readonly stdin: boolean
      readonly stdout: boolean
      readonly stderr: boolean
      readonly tty: boolean
    }
  | { readonly type: 'portForward'; readonly id: string; readonly ports: readonly number[] }
