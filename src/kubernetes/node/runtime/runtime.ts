/**
 * The Runtime port, the kubelet's interface to a container runtime. It is modelled on the Container Runtime Interface (k8s.io/cri-api
 * runtime/v1), so that a real CRI runtime can implement it. It has sandboxes with containers, one list call for recovery after a kubelet
 * crash, and events in place of polling.
 *
 * Under CRI the kubelet reads logs and termination messages from a shared file system. Here they go through the port too, because actor
 * code does not access files.
 *
 * Errors are CodedErrors with these codes:
 * - 'NotFound': no such sandbox or container
 * - 'ImagePull': the image cannot be pulled or has no stand-in
 * - 'InvalidImageName', 'ErrImageNeverPull': the waiting reasons of the same names
 * - 'CreateContainerConfig', 'CreateContainer', 'StartContainer': the message goes into the container's status
 * - 'RuntimeDown': the runtime is unreachable
 *
 * drivers/catalog.ts selects the implementation.
 */

import type { MetricsSnapshot } from '../../../base/metrics.js'
import type { MachinePath, NodeMount } from '../../../base/node-mappings.js'
import type { Task } from '../../../kernel/activity.js'
import type { LogLimits } from './log-limits.js'
import type { ContainerMeasurement, FileSystemUsage } from './measurements.js'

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
  /** DRA drivers can run on the node and add devices to containers. */
  | 'deviceDrivers'
  /** CPU and memory limits, of containers and of whole pods. */
  | 'resourceLimits'
  | 'hugePages'

/** For each feature: true, or why it is unavailable and how to get it. The text appears in pod events. */
export type RuntimeFeatures = Readonly<Record<RuntimeFeature, true | string>>

/** A runtime's description of itself and its machine. */
export interface RuntimeInfo {
  /** With `version`, this forms Node.status.nodeInfo.containerRuntimeVersion. An example is 'troupe-process'. */
  readonly name: string
  readonly version: string
  /** The isolation level, such as 'ns', 'plain' or 'simulated'. It is shown as a node annotation. */
  readonly level: string
  /** What the level means on this machine, or why it is not a better one. */
  readonly reason: string
  /** Whether updateContainer() works. */
  readonly resizes: boolean
  readonly operatingSystem: string
  readonly architecture: string
  readonly osImage: string
  readonly kernelVersion: string
  /** Whether the runtime's server is in a user namespace, as a rootless one is. Default: false. */
  readonly isInUserNamespace?: boolean
  readonly cpus: number
  readonly memoryBytes: number
  readonly ephemeralBytes: number
  /** Currently free, for node-pressure eviction. If absent, the full capacity counts as free. */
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

/** Which namespaces a pod's containers use (CRI NamespaceOption). For the network, see SandboxConfig.hostNetwork. */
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
  /** The pod's IP address, or the node's for a hostNetwork pod. */
  readonly ip: string
  readonly hostNetwork: boolean
  /** Host files to bind over /etc/hosts and /etc/resolv.conf, if the runtime can. If absent, the host's own are used. */
  readonly hostsFile?: string
  readonly resolvConfFile?: string
  /** The node's /dev/shm, for a pod with hostIPC on the oci runtime. */
  readonly sharedMemory?: string
  /** The cluster DNS: its `ip:port`, the search domains, and whether resolvConfFile also points to it. */
  readonly names?: { readonly server: string; readonly searches: readonly string[]; readonly inFile: boolean }
  /** Sysctls for the sandbox's namespaces, by dotted name. */
  readonly sysctls?: Readonly<Record<string, string>>
  /** Default: pid 'container', ipc 'pod', user 'node'. */
  readonly namespaces?: NamespaceModes
  /** The container ports that have a hostPort. */
  readonly portMappings?: readonly PortMapping[]
  /** Limits on all containers together, overhead included. Present only for pods with spec.resources. */
  readonly resources?: ContainerResources
  /** The most processes and threads of all containers together. Absent: unlimited. */
  readonly pidsLimit?: number | undefined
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

/** A path in a node's file system. */
export interface NodePath {
  /** The kubelet's directory. */
  readonly directory: string
  readonly path: string
  readonly mounts?: readonly NodeMount[]
  /** Whether the node's root is in its directory, as on oci. Otherwise it is the machine's. */
  readonly hasOwnRoot?: boolean
  /** The machine's paths that the node shows in its own root, because its data directory is older than that root. */
  readonly inherited?: readonly MachinePath[]
}

/** Where a NodePath is on this machine. */
export interface NodeLocation {
  readonly location: string
  /** It lies in a read-only mount of the node. */
  readonly readOnly: boolean
}

export interface HostPathOptions {
  /** A core/v1 HostPathType. */
  readonly type: string
  /** A new directory is writable by any user of a pod, and its new parents keep other users of the machine out. */
  readonly shared?: boolean | undefined
}

export interface Mount {
  /** Empty if `image` is set. */
  readonly hostPath: string
  /** What hostPath stands for, if it came from prepareHostPath(). The node's own files below that path are then mounted too. */
  readonly onNode?: NodePath
  /** Mounts the files of this image read-only. It must have been pulled already. */
  readonly image?: string
  readonly containerPath: string
  readonly readOnly: boolean
  /** A path below the volume's root. The runtime creates it if needed, with the root's mode, and refuses links that leave the volume. */
  readonly subPath?: string
  /** Also makes mounts below hostPath read-only. */
  readonly recursiveReadOnly?: boolean
  /** Absent: private. */
  readonly propagation?: 'HostToContainer' | 'Bidirectional'
  /** Set for a volume that only this pod uses. The kubelet writes a 'generated' one, behind a `..data` link. */
  readonly podVolume?: 'generated' | 'emptyDir'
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
  { readonly type: 'RuntimeDefault' | 'Unconfined' } | { readonly type: 'Localhost'; readonly localhostRef: string }

/** The options of a tmpfs, for an emptyDir volume with medium Memory. */
export interface MemoryOptions {
  /** The size limit. The default is half of the machine's memory. */
  readonly sizeBytes?: number
  /** The group that owns the tmpfs and everything created in it. */
  readonly group?: number
}

/** A local PersistentVolume, as one pod uses it. */
export interface LocalVolume {
  /** The PersistentVolume's name. */
  readonly name: string
  /** A directory or a block device on the node. */
  readonly path: string
  /** The capacity of a power-loss volume. `path` is then the directory of its disk image. */
  readonly imageBytes?: number
  /** volumeMode Block: the container gets the device itself. */
  readonly block: boolean
  readonly readOnly: boolean
  readonly fsType: string
  readonly mountOptions: readonly string[]
  readonly nodeDirectory: string
  readonly podUid: string
}

export interface LocalVolumeMount {
  /** The hostPath of the container's mount or device. */
  readonly path: string
  /** Whether it is a mount in the pod's directory, with the volume's mountOptions. */
  readonly mounted: boolean
}

export interface VolumeBind {
  readonly source: string
  readonly target: string
  readonly readOnly: boolean
}

/** The merged pod and container securityContext that the runtime must apply. */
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

/** A container's resource settings. An absent limit means unlimited. */
export interface ContainerResources {
  readonly memoryLimitBytes?: number
  /** Thousandths of a CPU. */
  readonly cpuLimitMillis?: number
  /** The CPU request in thousandths, which sets its share under contention. */
  readonly cpuRequestMillis?: number
  /** Bytes by page size, as the resource name spells it: '2Mi', '1Gi'. */
  readonly hugePageLimits?: Readonly<Record<string, number>>
}

export interface ContainerConfig extends ContainerResources {
  readonly name: string
  /** The restart count: the number of earlier containers of this name in the pod. */
  readonly attempt: number
  readonly image: string
  /** PulledImage.id of `image`. The tag may have moved since the pull. */
  readonly imageId?: string
  /** Overrides the image's entrypoint, unless empty. */
  readonly command: readonly string[]
  /** Overrides the image's arguments. If empty, the image's apply, unless `command` is set. */
  readonly args: readonly string[]
  readonly workingDir?: string
  readonly env: readonly { readonly name: string; readonly value: string }[]
  readonly mounts: readonly Mount[]
  /** Absolute path of the log file, CRI format. */
  readonly logPath: string
  readonly logLimits?: LogLimits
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
  /** From device plugins, for the runtime and its hooks. */
  readonly annotations?: Readonly<Record<string, string>>
  /** Raw block volumes, and the devices of ResourceClaims and device plugins. A directory stands for the devices in it. */
  readonly devices?: readonly { readonly hostPath: string; readonly containerPath: string; readonly readOnly: boolean }[]
  /** From -997 to 1000, by QoS class. A runtime that is not allowed to lower the score uses its own. */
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
  /** The runtime has become reachable, its network readiness has changed, or a sandbox has died. The kubelet must list() again. */
  | { readonly type: 'up' }
  /** The runtime is unreachable, and its containers may be gone. */
  | { readonly type: 'down'; readonly reason: string }

export interface ExecResult {
  readonly code: number
  readonly stdout: Uint8Array
  readonly stderr: Uint8Array
  /** The command was killed at its timeout. */
  readonly timedOut: boolean
}

export interface ExecOptions {
  readonly command: readonly string[]
  readonly stdin: boolean
  readonly tty: boolean
  /** Kills the command when the session closes. The cri runtime cannot. */
  readonly killOnClose?: boolean | undefined
}

export type SessionOutput =
  | { readonly type: 'stdout' | 'stderr'; readonly bytes: Uint8Array }
  | { readonly type: 'exit'; readonly code: number; readonly message?: string }

/** One exec or attach. `output` ends with its 'exit' item. */
export interface Session {
  readonly output: AsyncIterable<SessionOutput>
  /** Resolves when the bytes have been handed to the connection. */
  write(bytes: Uint8Array): Promise<void>
  end(): void
  resize(width: number, height: number): void
  /** Closes after everything written has been delivered. The output ends then, and must be read until it does. */
  detach(): void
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
  /** The image's USER without its group: a uid (0 when unset) or a name. Absent if the runtime has no real image. */
  readonly user?: number | string
  /** What runs in place of the image, for the pod's events. Absent for real images. */
  readonly standIn?: string
  /** Whether the digest in the image's name was accepted at its import without proof. */
  readonly isUnverified?: boolean
  /** What could not be unpacked, such as file capabilities. Each becomes a Warning event. */
  readonly warnings?: readonly string[]
}

export interface PullOptions {
  /** The kubelet also uses Never to check whether an image is present. The pull then rejects with ErrImageNeverPull if it is not. */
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
interface DiskUsage {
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
  /** Memory use including all file cache, and excluding it. Known only for a container that has a cgroup. */
  readonly usageBytes?: number | undefined
  readonly rssBytes?: number | undefined
}

export interface Runtime {
  /**
   * The time that stamps containers and log lines, in milliseconds since the epoch. It is the machine's, so it differs from the kubelet's
   * after a clock advance or a clock fault. Absent where the runtime uses the kubelet's clock.
   */
  now?(): number
  /** Present where containers are simulated: does what their programs would. Each method returns false unless the container is running. */
  readonly simulation?: {
    exit(id: string, exit: ScriptedExit): boolean
    writeLog(id: string, text: string): boolean
    /** Adds a sandbox whose containers are already running, and lists them. Their scripts begin again. */
    resume(sandbox: SandboxConfig, containers: readonly ResumedContainer[]): RuntimeState
    /** The pod's containers take no more time to start. */
    skipWaits(podUid: string): void
    /** The operations in progress, and the exits to come. */
    tasks(): Task[]
  }
  info(): Promise<RuntimeInfo>
  /** Lists this node's sandboxes and containers, including stopped ones that have not been removed. */
  list(): Promise<RuntimeState>
  /** Calls `listener` for every event of this node's containers until cancelled. */
  watch(listener: (event: RuntimeEvent) => void): { cancel(): void }
  /** Ensures that the image can run. `command` is the container's, which a runtime without real images can run in the image's place. */
  pullImage(image: string, command: readonly string[], options?: PullOptions): Promise<PulledImage>
  /** The images that are present, for Node.status.images. */
  listImages?(): Promise<readonly { readonly names: readonly string[]; readonly sizeBytes: number }[]>
  runSandbox(config: SandboxConfig): Promise<string>
  /** Present where the runtime assigns pod addresses. SandboxConfig.ip is then given only for the host's network. */
  sandboxAddress?(id: string): Promise<string>
  /**
   * Mounts a tmpfs on this directory, visible only to containers that mount it. It disappears with the directory or the runtime, and an
   * existing one is not changed. Resolves to false if the runtime does not support this.
   */
  mountMemory(directory: string, options: MemoryOptions): Promise<boolean>
  /** Checks a local volume's path, and mounts it if needed. Rejects with 'VolumePath' or 'MountDevice' if that step fails. */
  mountLocal?(volume: LocalVolume): Promise<LocalVolumeMount>
  /** Bind-mounts a directory in a pod's directory, whose removal unmounts it. Idempotent. Resolves to false if the runtime cannot mount. */
  bindVolume?(bind: VolumeBind): Promise<boolean>
  /** Unmounts the node's devices whose last pod's directory has been removed. */
  releaseLocal?(nodeDirectory: string): Promise<void>
  /** Unmounts the power-loss volumes of an oci node. With `losesUnsynced` it first cuts their power, and resolves with their number. */
  detachDisks?(nodeDirectory: string, losesUnsynced: boolean): Promise<number>
  /** Grows the file system of a mounted device. Other local volumes need no step. */
  expandLocal?(volume: LocalVolume): Promise<void>
  /** Changes SandboxConfig.resources. Rejects with an Error whose message users see. */
  updateSandbox?(id: string, resources: ContainerResources): Promise<void>
  /** Also kills the sandbox's running containers. */
  stopSandbox(id: string): Promise<void>
  /** Also removes the sandbox's containers. An unknown id is ignored. */
  removeSandbox(id: string): Promise<void>
  createContainer(sandboxId: string, config: ContainerConfig): Promise<string>
  startContainer(id: string): Promise<void>
  /** Changes a running container's resources. Rejects with an Error whose message users see. */
  updateContainer(id: string, resources: ContainerResources): Promise<void>
  /** Sends the stop signal, then SIGKILL after `graceMs`. Resolves when the container has exited, or at once if it already has. */
  stopContainer(id: string, graceMs: number): Promise<void>
  /** Leaves the container's log file in place. An unknown id is ignored. */
  removeContainer(id: string): Promise<void>
  execSync(id: string, command: readonly string[], timeoutMs: number): Promise<ExecResult>
  exec(id: string, options: ExecOptions): Promise<Session>
  attach(id: string, options: Omit<ExecOptions, 'command'>): Promise<Session>
  /** A one-time URL on the runtime's own streaming server. The kubelet's HTTPS API passes connections through to it. */
  streamingUrl?(request: StreamingRequest): Promise<string>
  /** With `tls`, the certificate is not verified. With `localhost`, the connection is made inside the pod, as for port-forward. */
  dial(sandboxId: string, port: number, options?: { readonly tls?: boolean; readonly localhost?: boolean }): Promise<Connection>
  /**
   * Reads a log file in CRI format. Chunks need not end at line boundaries. `tailLines` starts that many lines from the end. With `follow`,
   * reading continues across rotations until `finished` returns true and the end of the file is reached.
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
  /** Details of the running containers. It costs more than stats(). */
  measure?(): Promise<readonly ContainerMeasurement[]>
  /** The file system that holds each directory; null if it is no directory or does not respond. */
  fileSystems?(directories: readonly string[]): Promise<readonly (FileSystemUsage | null)[]>
  /** The kubelet's series for work that the runtime does in its place: managing the control groups of pods. */
  metrics?(): Promise<MetricsSnapshot>
  /**
   * Returns where a node's path is on this machine. With `options`, checks or creates it as a hostPath volume. Only oci and cri nodes use
   * it.
   */
  prepareHostPath?(path: NodePath, options?: HostPathOptions): Promise<string>
  /** Measured by the runtime, because the kubelet may lack access to files that containers wrote. */
  diskUsage?(containers: readonly string[], directories: readonly string[]): Promise<DiskUsage>
  /** The text of a regular file in a volume, at most 1 MiB; null if there is none. Refuses links that leave the volume. */
  readVolumeFile?(volume: string, path: string): Promise<string | null>
  /** Disconnects from the runtime. Containers keep running. */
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

export interface ResumedContainer {
  readonly id: string
  readonly startedAt: number
  readonly config: Pick<
    ContainerConfig,
    'name' | 'attempt' | 'image' | 'command' | 'args' | 'logPath' | 'labels' | 'terminationMessagePath' | 'terminationMessagePolicy'
  >
}

/** How a test ends a simulated container. */
export interface ScriptedExit {
  readonly code: number
  readonly reason: string
  /** The content of its termination message file. */
  readonly message?: string | undefined
}
