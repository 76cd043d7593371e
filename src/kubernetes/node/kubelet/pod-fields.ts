/**
 * What each pod field needs in order to take effect. The kubelet checks pods against these tables, and docs/reference/pod-fields.md
 * is generated from them. Each table must name every field of its API type, so a new field cannot be ignored by accident.
 */
import type {
  Container,
  EphemeralContainer,
  Pod,
  PodSecurityContext,
  PodSpec,
  ResourceRequirements,
  SecurityContext,
  VolumeMount,
} from '../../api/types/core-v1.js'
import type { RuntimeFeature, RuntimeInfo } from '../runtime/runtime.js'

/** Features that no runtime has, with the reason. */
const absentFeatures = {
  windows: 'Windows containers are not supported',
} as const

type Feature = RuntimeFeature | keyof typeof absentFeatures

interface Requirement<T = never> {
  readonly feature: Feature
  /** Whether this value needs the feature. Default: any value that is not false, 0 or empty. */
  readonly when?: (value: T) => unknown
  /** On the oci runtime the pod does not start without the feature. */
  readonly security?: true
  /** For the reference page: the values that `when` selects. */
  readonly values?: string
}

/** The component that implements a field on every runtime, or the runtime features that the field needs. */
export type Support<T = never> = 'control plane' | 'kubelet' | 'runtime' | readonly Requirement<T>[]

/** The API server always drops these. */
type Dropped = 'bindMountOptions' | 'evictionResponders'

type Table<T> = { readonly [K in keyof T as Exclude<K, Dropped>]-?: Support<NonNullable<T[K]>> }

const needs = (feature: Feature): Requirement<unknown>[] => [{ feature }]
const enforces = (feature: Feature): Requirement<unknown>[] => [{ feature, security: true }]
const confines = (feature: Feature): Requirement<{ readonly type: string }>[] => [
  { feature, security: true, when: ({ type }) => type !== 'Unconfined', values: 'RuntimeDefault, Localhost' },
]

const resources: Requirement<ResourceRequirements>[] = [
  { feature: 'resourceLimits', when: ({ limits }) => limits?.['cpu'] ?? limits?.['memory'], values: 'CPU and memory limits' },
  {
    feature: 'hugePages',
    when: ({ limits = {} }) => Object.keys(limits).some((name) => name.startsWith('hugepages-')),
    values: 'huge pages',
  },
]

const podSpec: Table<PodSpec> = {
  activeDeadlineSeconds: 'kubelet',
  affinity: 'control plane',
  automountServiceAccountToken: 'control plane',
  containers: 'kubelet',
  dnsConfig: needs('hostname'),
  dnsPolicy: [
    {
      feature: 'hostname',
      when: (policy) => policy === 'None' || policy === 'ClusterFirstWithHostNet',
      values: 'None, ClusterFirstWithHostNet',
    },
  ],
  enableServiceLinks: 'runtime',
  ephemeralContainers: 'kubelet',
  hostAliases: needs('hostname'),
  hostIPC: needs('hostIPC'),
  hostNetwork: 'runtime',
  hostPID: needs('hostPID'),
  hostUsers: [{ feature: 'userNamespaces', security: true, when: (shared) => !shared, values: 'false' }],
  hostname: needs('hostname'),
  hostnameOverride: needs('hostname'),
  imagePullSecrets: needs('images'),
  initContainers: 'kubelet',
  nodeName: 'kubelet',
  nodeSelector: 'control plane',
  os: 'kubelet',
  overhead: 'kubelet',
  preemptionPolicy: 'control plane',
  priority: 'control plane',
  priorityClassName: 'control plane',
  readinessGates: 'kubelet',
  resourceClaims: needs('deviceDrivers'),
  resources,
  restartPolicy: 'kubelet',
  runtimeClassName: 'runtime',
  schedulerName: 'control plane',
  schedulingGates: 'control plane',
  schedulingGroup: 'control plane',
  securityContext: 'runtime',
  serviceAccount: 'control plane',
  serviceAccountName: 'control plane',
  setHostnameAsFQDN: needs('hostname'),
  shareProcessNamespace: needs('sharedProcessNamespace'),
  subdomain: 'control plane',
  terminationGracePeriodSeconds: 'kubelet',
  tolerations: 'control plane',
  topologySpreadConstraints: 'control plane',
  volumes: 'runtime',
}

const commonSecurity: Table<Pick<SecurityContext, keyof SecurityContext & keyof PodSecurityContext>> = {
  appArmorProfile: confines('appArmor'),
  runAsGroup: enforces('users'),
  runAsNonRoot: 'kubelet',
  runAsUser: enforces('users'),
  // Kubernetes' conformance tests set a level and expect the pod to run on hosts without SELinux. spc_t is the unconfined type.
  seLinuxOptions: [
    {
      feature: 'seLinux',
      security: true,
      when: ({ user, role, type }) => type !== 'spc_t' && (user || role || type),
      values: 'user, role, type',
    },
    { feature: 'seLinux', when: ({ level }) => level, values: 'level' },
  ],
  seccompProfile: confines('seccomp'),
  windowsOptions: needs('windows'),
}

const podSecurity: Table<PodSecurityContext> = {
  ...commonSecurity,
  fsGroup: enforces('users'),
  fsGroupChangePolicy: needs('users'),
  seLinuxChangePolicy: needs('seLinux'),
  supplementalGroups: enforces('users'),
  supplementalGroupsPolicy: needs('users'),
  sysctls: enforces('sysctls'),
}

const container: Table<Container & EphemeralContainer> = {
  args: 'runtime',
  command: 'runtime',
  env: 'runtime',
  envFrom: 'runtime',
  image: 'runtime',
  imagePullPolicy: 'runtime',
  lifecycle: 'runtime',
  livenessProbe: 'runtime',
  name: 'kubelet',
  ports: 'runtime',
  readinessProbe: 'runtime',
  resizePolicy: 'kubelet',
  resources,
  restartPolicy: 'kubelet',
  restartPolicyRules: 'kubelet',
  securityContext: 'runtime',
  startupProbe: 'runtime',
  stdin: 'runtime',
  stdinOnce: 'runtime',
  targetContainerName: needs('sharedProcessNamespace'),
  terminationMessagePath: [{ feature: 'mounts', when: (path) => path && path !== '/dev/termination-log' }],
  terminationMessagePolicy: 'runtime',
  tty: 'runtime',
  volumeDevices: needs('blockDevices'),
  volumeMounts: needs('mounts'),
  workingDir: 'runtime',
}

const containerSecurity: Table<SecurityContext> = {
  ...commonSecurity,
  allowPrivilegeEscalation: [{ feature: 'noNewPrivileges', security: true, when: (allowed) => !allowed, values: 'false' }],
  capabilities: enforces('capabilities'),
  privileged: enforces('privileged'),
  procMount: [{ feature: 'userNamespaces', security: true, when: (type) => type === 'Unmasked', values: 'Unmasked' }],
  readOnlyRootFilesystem: enforces('readOnlyRootFilesystem'),
}

const volumeMount: Table<VolumeMount> = {
  mountPath: 'runtime',
  mountPropagation: [{ feature: 'mountPropagation', when: (mode) => mode !== 'None', values: 'HostToContainer, Bidirectional' }],
  name: 'kubelet',
  readOnly: 'runtime',
  recursiveReadOnly: [{ feature: 'recursiveReadOnlyMounts', security: true, when: (mode) => mode === 'Enabled', values: 'Enabled' }],
  subPath: 'runtime',
  subPathExpr: 'runtime',
}

/** By the name of the API type. */
export const fieldSupport = {
  PodSpec: podSpec,
  PodSecurityContext: podSecurity,
  Container: container,
  SecurityContext: containerSecurity,
  VolumeMount: volumeMount,
} as const

export interface UnsupportedField {
  readonly path: string
  readonly reason: string
  readonly security: boolean
}

export function hasFeature({ features }: RuntimeInfo, feature: RuntimeFeature): boolean {
  return features === undefined || features[feature] === true
}

/** The fields that this runtime cannot honour: those of the named ephemeral container, or else those of the rest of the pod. */
export function unsupportedFields({ spec }: Pod, { features }: RuntimeInfo, ephemeral?: string): UnsupportedField[] {
  if (!features || !spec) return []
  const reasons = { ...features, ...absentFeatures }
  const found: UnsupportedField[] = []
  function check<T extends object>(table: Table<T>, object: T | undefined, prefix: string): void {
    for (const [field, support] of Object.entries<Support>(table)) {
      const value = object?.[field as keyof T]
      if (value === undefined || value === null || typeof support === 'string') continue
      for (const { feature, when = isSet, security = false } of support)
        if (reasons[feature] !== true && when(value as never))
          found.push({ path: `${prefix}.${field}`, reason: reasons[feature], security })
    }
  }
  if (!ephemeral) {
    check(podSpec, spec, 'spec')
    check(podSecurity, spec.securityContext, 'spec.securityContext')
  }
  for (const list of ephemeral ? (['ephemeralContainers'] as const) : (['initContainers', 'containers'] as const))
    for (const [i, each] of (spec[list] ?? []).entries()) {
      if (ephemeral && each.name !== ephemeral) continue
      const path = `spec.${list}[${i}]`
      check(container, each, path)
      check(containerSecurity, each.securityContext, `${path}.securityContext`)
      for (const [j, mount] of (each.volumeMounts ?? []).entries()) check(volumeMount, mount, `${path}.volumeMounts[${j}]`)
    }
  return found
}

function isSet(value: unknown): boolean {
  return typeof value === 'object' && value !== null ? Object.values(value).some(isSet) : Boolean(value)
}

/** One message per reason. */
export function describeUnsupported(fields: readonly UnsupportedField[]): string[] {
  return [...new Set(fields.map(({ reason }) => reason))].map((reason) => {
    const paths = new Set(fields.filter((field) => field.reason === reason).map(({ path }) => path))
    return `Cannot apply ${[...paths].join(', ')}: ${reason}`
  })
}
