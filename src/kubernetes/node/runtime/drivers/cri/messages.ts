/** The methods and fields of the Container Runtime Interface (k8s.io/cri-api, runtime.v1) that Troupe uses. */

export const protocols = { TCP: 0, UDP: 1, SCTP: 2 } as const
export const propagations = { None: 0, HostToContainer: 1, Bidirectional: 2 } as const
export const namespaceModes = { pod: 0, container: 1, node: 2, target: 3 } as const
export const profileTypes = { RuntimeDefault: 0, Unconfined: 1, Localhost: 2 } as const
export const groupPolicies = { Merge: 0, Strict: 1 } as const
export const containerStates = { created: 0, running: 1, exited: 2, unknown: 3 } as const
export const sandboxReady = 0
export const systemdDriver = 0

const byId = { id: [1, 'string'] } as const
const byUrl = { url: [1, 'string'] } as const
const integer = { value: [1, 'int64'] } as const
const imageSpec = { image: [1, 'string'], userSpecifiedImage: [18, 'string'] } as const
const profile = { type: [1, 'int32'], localhostRef: [2, 'string'] } as const
const namespaces = { network: [1, 'int32'], pid: [2, 'int32'], ipc: [3, 'int32'], targetId: [4, 'string'] } as const
const sandboxMetadata = { name: [1, 'string'], uid: [2, 'string'], namespace: [3, 'string'], attempt: [4, 'int32'] } as const
const containerMetadata = { name: [1, 'string'], attempt: [2, 'int32'] } as const

export const resources = {
  cpuPeriod: [1, 'int64'],
  cpuQuota: [2, 'int64'],
  cpuShares: [3, 'int64'],
  memoryLimitInBytes: [4, 'int64'],
  oomScoreAdj: [5, 'int64'],
  unified: [9, 'map'],
  memorySwapLimitInBytes: [10, 'int64'],
} as const

const sandboxSecurity = { namespaces: [1, namespaces], privileged: [6, 'bool'], seccomp: [9, profile] } as const

export const sandboxConfig = {
  metadata: [1, sandboxMetadata],
  hostname: [2, 'string'],
  logDirectory: [3, 'string'],
  dns: [4, { servers: [1, 'string', 'repeated'], searches: [2, 'string', 'repeated'], options: [3, 'string', 'repeated'] }],
  portMappings: [5, { protocol: [1, 'int32'], containerPort: [2, 'int32'], hostPort: [3, 'int32'], hostIp: [4, 'string'] }, 'repeated'],
  labels: [6, 'map'],
  annotations: [7, 'map'],
  linux: [8, { cgroupParent: [1, 'string'], security: [2, sandboxSecurity], sysctls: [3, 'map'] }],
} as const

const mount = {
  containerPath: [1, 'string'],
  hostPath: [2, 'string'],
  readOnly: [3, 'bool'],
  propagation: [5, 'int32'],
  recursiveReadOnly: [8, 'bool'],
  image: [9, imageSpec],
  imageSubPath: [10, 'string'],
} as const

export const containerSecurity = {
  capabilities: [1, { add: [1, 'string', 'repeated'], drop: [2, 'string', 'repeated'] }],
  privileged: [2, 'bool'],
  namespaces: [3, namespaces],
  runAsUser: [5, integer],
  runAsUsername: [6, 'string'],
  readOnlyRootfs: [7, 'bool'],
  supplementalGroups: [8, 'int64', 'repeated'],
  noNewPrivileges: [11, 'bool'],
  runAsGroup: [12, integer],
  maskedPaths: [13, 'string', 'repeated'],
  readonlyPaths: [14, 'string', 'repeated'],
  seccomp: [15, profile],
  appArmor: [16, profile],
  supplementalGroupsPolicy: [17, 'int32'],
} as const

export const containerConfig = {
  metadata: [1, containerMetadata],
  image: [2, imageSpec],
  command: [3, 'string', 'repeated'],
  args: [4, 'string', 'repeated'],
  workingDir: [5, 'string'],
  env: [6, { name: [1, 'string'], value: [2, 'string'] }, 'repeated'],
  mounts: [7, mount, 'repeated'],
  devices: [8, { containerPath: [1, 'string'], hostPath: [2, 'string'], permissions: [3, 'string'] }, 'repeated'],
  labels: [9, 'map'],
  annotations: [10, 'map'],
  logPath: [11, 'string'],
  stdin: [12, 'bool'],
  stdinOnce: [13, 'bool'],
  tty: [14, 'bool'],
  linux: [15, { resources: [1, resources], security: [2, containerSecurity] }],
} as const

const sandboxSummary = { ...byId, metadata: [2, sandboxMetadata], state: [3, 'int32'] } as const
const sandboxStatus = { ...sandboxSummary, createdAt: [4, 'int64'], network: [5, { ip: [1, 'string'] }], annotations: [8, 'map'] } as const

export const containerStatus = {
  state: [3, 'int32'],
  createdAt: [4, 'int64'],
  startedAt: [5, 'int64'],
  finishedAt: [6, 'int64'],
  exitCode: [7, 'int32'],
  reason: [10, 'string'],
  message: [11, 'string'],
  labels: [12, 'map'],
  annotations: [13, 'map'],
  user: [18, { linux: [1, { uid: [1, 'int64'], gid: [2, 'int64'], supplementalGroups: [3, 'int64', 'repeated'] }] }],
} as const

const containerStats = {
  attributes: [1, byId],
  cpu: [2, { usageCoreNanoseconds: [2, integer] }],
  memory: [3, { workingSetBytes: [2, integer], usageBytes: [4, integer], rssBytes: [5, integer] }],
  writableLayer: [4, { usedBytes: [3, integer] }],
} as const

const condition = { type: [1, 'string'], status: [2, 'bool'], reason: [3, 'string'], message: [4, 'string'] } as const

const runtimeStatus = {
  status: [1, { conditions: [1, condition, 'repeated'] }],
  info: [2, 'map'],
  handlers: [3, { name: [1, 'string'], features: [2, { recursiveReadOnlyMounts: [1, 'bool'] }] }, 'repeated'],
  features: [4, { supplementalGroupsPolicy: [1, 'bool'] }],
} as const

const command = [2, 'string', 'repeated'] as const

export const runtimeService = {
  name: 'runtime.v1.RuntimeService',
  methods: {
    Version: [{}, { name: [2, 'string'], version: [3, 'string'] }],
    Status: [{ verbose: [1, 'bool'] }, runtimeStatus],
    RuntimeConfig: [{}, { linux: [1, { cgroupDriver: [1, 'int32'] }] }],
    RunPodSandbox: [{ config: [1, sandboxConfig], runtimeHandler: [2, 'string'] }, byId],
    StopPodSandbox: [byId, {}],
    RemovePodSandbox: [byId, {}],
    PodSandboxStatus: [byId, { status: [1, sandboxStatus] }],
    ListPodSandbox: [{ filter: [1, { labels: [3, 'map'] }] }, { items: [1, sandboxSummary, 'repeated'] }],
    CreateContainer: [{ sandboxId: [1, 'string'], config: [2, containerConfig], sandboxConfig: [3, sandboxConfig] }, byId],
    StartContainer: [byId, {}],
    StopContainer: [{ ...byId, timeout: [2, 'int64'] }, {}],
    RemoveContainer: [byId, {}],
    ContainerStatus: [
      { ...byId, verbose: [2, 'bool'] },
      { status: [1, containerStatus], info: [2, 'map'] },
    ],
    ListContainers: [{ filter: [1, { labels: [4, 'map'] }] }, { items: [1, { ...byId, state: [6, 'int32'] }, 'repeated'] }],
    ListContainerStats: [{ filter: [1, { labels: [3, 'map'] }] }, { items: [1, containerStats, 'repeated'] }],
    ContainerStats: [byId, { stats: [1, containerStats] }],
    UpdateContainerResources: [{ ...byId, linux: [2, resources] }, {}],
    ReopenContainerLog: [byId, {}],
    ExecSync: [
      { ...byId, command, timeout: [3, 'int64'] },
      { stdout: [1, 'bytes'], stderr: [2, 'bytes'], code: [3, 'int32'] },
    ],
    Exec: [{ ...byId, command, tty: [3, 'bool'], stdin: [4, 'bool'], stdout: [5, 'bool'], stderr: [6, 'bool'] }, byUrl],
    Attach: [{ ...byId, stdin: [2, 'bool'], tty: [3, 'bool'], stdout: [4, 'bool'], stderr: [5, 'bool'] }, byUrl],
    PortForward: [{ ...byId, ports: [2, 'int32', 'repeated'] }, byUrl],
  },
} as const

export const image = {
  ...byId,
  repoTags: [2, 'string', 'repeated'],
  repoDigests: [3, 'string', 'repeated'],
  size: [4, 'int64'],
  uid: [5, integer],
  username: [6, 'string'],
} as const

const auth = { username: [1, 'string'], password: [2, 'string'], identityToken: [5, 'string'], registryToken: [6, 'string'] } as const

export const imageService = {
  name: 'runtime.v1.ImageService',
  methods: {
    ListImages: [{}, { images: [1, image, 'repeated'] }],
    ImageStatus: [{ image: [1, imageSpec] }, { image: [1, image] }],
    PullImage: [{ image: [1, imageSpec], auth: [2, auth] }, byId],
  },
} as const

/** containerd's own event stream, with the payload of the topic /tasks/exit. */
export const taskExits = {
  path: '/containerd.services.events.v1.Events/Subscribe',
  request: { filters: [1, 'string', 'repeated'] },
  response: { event: [4, { value: [2, { containerId: [1, 'string'], processId: [2, 'string'] }] }] },
} as const
