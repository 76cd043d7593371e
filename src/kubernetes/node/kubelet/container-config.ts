/** Builds the runtime's ContainerConfig from a container spec: command, environment, mounts and security. */

import { findNamed } from '../../../base/memo.js'
import { isHook } from '../../api/meta/release-hooks.js'
import { ConfigError } from '../../api/pods/config-error.js'
import { type EnvironmentSources, environmentOf } from '../../api/pods/environment.js'
import { Expansion, referencesIn } from '../../api/pods/expansion.js'
import type { Container, Pod, VolumeMount } from '../../api/types/core-v1.js'
import { networkEnvironment } from '../network/loopback.js'
import type { ContainerConfig, ContainerSecurity, Mount, PulledImage, RuntimeInfo, SecurityProfile } from '../runtime/runtime.js'
import { type KubeletConfig, logLimitsOf, runsContainers } from './config.js'
import { oomScoreAdjust } from './oom-score.js'
import { hasFeature } from './pod-fields.js'
import { runtimeResources, withPodLimits } from './pod-resources.js'
import { formatPod, type PodState } from './pod-state.js'
import { allocatedPod } from './resize.js'
import { usesOf } from './volume-uses.js'
import type { MountedVolume } from './volumes.js'

export interface ContainerParts {
  readonly attempt: number
  readonly logPath: string
  /** The pod's volumes by name. */
  readonly volumes: ReadonlyMap<string, MountedVolume>
  readonly sources: EnvironmentSources
  /** From device plugins. The container's own variables override them. */
  readonly deviceEnv?: ContainerConfig['env']
  readonly image: PulledImage
  readonly config: KubeletConfig
  readonly info: RuntimeInfo
}

/**
 * Returns upstream's labels that tie a container to its pod (pkg/kubelet/types/labels.go), and the pod's troupe.dev/ annotations for the
 * sim runtime.
 */
export function containerLabels(pod: Pod, container: string): Record<string, string> {
  return {
    'io.kubernetes.pod.name': pod.metadata.name,
    'io.kubernetes.pod.namespace': pod.metadata.namespace ?? '',
    'io.kubernetes.pod.uid': pod.metadata.uid ?? '',
    'io.kubernetes.container.name': container,
    ...Object.fromEntries(Object.entries(pod.metadata.annotations ?? {}).filter(([key]) => key.startsWith('troupe.dev/'))),
  }
}

/** Throws ConfigError if the spec cannot be satisfied. */
export async function containerConfig(state: PodState, container: Container, parts: ContainerParts): Promise<ContainerConfig> {
  const { pod } = state
  const security = securityOf(pod, container, parts)
  checkNonRoot(pod, container, security, parts.image.user)
  const expansion = new Expansion(state.containers.length)
  const declared = await environmentOf(container, parts.sources, expansion)
  const given = new Set(declared.map(({ name }) => name))
  const implicit = runsContainers(parts.config) ? (parts.deviceEnv ?? []) : networkEnvironment(parts.sources.podIp)
  const env = [...declared, ...implicit.filter(({ name }) => !given.has(name))]
  const values = new Map(env.map(({ name, value }) => [name, value]))
  return {
    name: container.name,
    attempt: parts.attempt,
    image: container.image ?? '',
    imageId: parts.image.id,
    command: (container.command ?? []).map((text) => expansion.expand(text, values)),
    args: (container.args ?? []).map((text) => expansion.expand(text, values)),
    ...(container.workingDir ? { workingDir: container.workingDir } : {}),
    env,
    mounts: (container.volumeMounts ?? []).map((mount) => ({
      ...mountOf(mount, container, parts, subPathOf(mount, values, expansion)),
      ...ownershipOf(state, mount.name, parts),
    })),
    ...devicesOf(container, parts),
    ...targetOf(state, container, parts.info),
    oomScoreAdj: oomScoreAdjust(allocatedPod(state), container, parts.info.memoryBytes),
    logPath: parts.logPath,
    logLimits: logLimitsOf(parts.config),
    stdin: container.stdin ?? false,
    stdinOnce: container.stdinOnce ?? false,
    tty: container.tty ?? false,
    ...messageSourceOf(container),
    ...(container.lifecycle?.stopSignal ? { stopSignal: container.lifecycle.stopSignal } : {}),
    ...runtimeResources(withPodLimits(container.resources, state.allocated)),
    security,
    runsToCompletion: runsToCompletion(pod, container),
    labels: containerLabels(pod, container.name),
  }
}

export function messageSourceOf(
  container: Partial<Container>,
): Pick<ContainerConfig, 'terminationMessagePath' | 'terminationMessagePolicy'> {
  return {
    terminationMessagePath: container.terminationMessagePath || '/dev/termination-log',
    terminationMessagePolicy: container.terminationMessagePolicy === 'FallbackToLogsOnError' ? 'FallbackToLogsOnError' : 'File',
  }
}

/** True for regular init containers, and for the main containers of Jobs and of the hook pods of Helm and Argo CD. */
function runsToCompletion({ metadata, spec }: Pod, { name, restartPolicy }: Container): boolean {
  if (findNamed(spec?.initContainers, name)) return restartPolicy !== 'Always'
  if ((restartPolicy ?? spec?.restartPolicy) === 'Always' || !findNamed(spec?.containers, name)) return false
  return metadata.ownerReferences?.some(({ kind }) => kind === 'Job') || isHook({ metadata })
}

function volumeOf(volume: string, container: Container, { volumes }: ContainerParts): MountedVolume {
  const location = volumes.get(volume)
  if (!location) throw new ConfigError(`cannot find volume "${volume}" to mount into container "${container.name}"`)
  return location
}

function mountOf(mount: VolumeMount, container: Container, parts: ContainerParts, subPath: string | undefined): Mount {
  const { mountPath, mountPropagation: propagation, recursiveReadOnly = 'Disabled' } = mount
  const { hostPath, onNode, image, readOnly, generated, isEmptyDir } = volumeOf(mount.name, container, parts)
  const propagates = propagation === 'HostToContainer' || propagation === 'Bidirectional'
  return {
    hostPath,
    containerPath: mountPath.startsWith('/') ? mountPath : `/${mountPath}`,
    readOnly: Boolean(readOnly || mount.readOnly),
    ...(onNode ? { onNode } : {}),
    ...(image ? { image: image.name } : {}),
    ...(generated || isEmptyDir ? { podVolume: generated ? 'generated' : 'emptyDir' } : {}),
    ...(subPath ? { subPath } : {}),
    ...(propagates && hasFeature(parts.info, 'mountPropagation') ? { propagation } : {}),
    ...(recursiveReadOnly !== 'Disabled' && hasFeature(parts.info, 'recursiveReadOnlyMounts') ? { recursiveReadOnly: true } : {}),
  }
}

function subPathOf({ subPath, subPathExpr }: VolumeMount, values: ReadonlyMap<string, string>, expansion: Expansion): string | undefined {
  const missing = referencesIn(subPathExpr ?? '').filter((name) => !values.get(name))
  if (missing.length) throw new ConfigError(`missing value for ${missing.join(', ')}`)
  const path = subPathExpr ? expansion.expand(subPathExpr, values) : subPath
  if (path?.startsWith('/')) throw new ConfigError(`error SubPath \`${path}\` must not be an absolute path`)
  if (path?.split('/').includes('..')) throw new ConfigError(`unable to provision SubPath \`${path}\`: must not contain '..'`)
  return path
}

/** fsGroup is applied once per pod, before the volume's first use. Applying it again would undo the modes that containers have set. */
function ownershipOf({ pod, containers }: PodState, volume: string, { volumes, info }: ContainerParts): Pick<Mount, 'ownership'> {
  const { fsGroup, fsGroupChangePolicy } = pod.spec?.securityContext ?? {}
  const { managed, shared, generated = false } = volumes.get(volume) ?? {}
  if (fsGroup === undefined || !managed || !hasFeature(info, 'users')) return {}
  const wasUsed = usesOf(pod, volume).mountedBy.some((name) => findNamed(containers, name)?.id)
  if (wasUsed && !generated) return {}
  const changePolicy = shared || fsGroupChangePolicy === 'OnRootMismatch' ? 'OnRootMismatch' : 'Always'
  return { ownership: { fsGroup, changePolicy, readOnly: generated } }
}

function devicesOf(container: Container, parts: ContainerParts): Pick<ContainerConfig, 'devices'> {
  if (!container.volumeDevices || !hasFeature(parts.info, 'blockDevices')) return {}
  const devices = container.volumeDevices.map(({ name, devicePath }) => {
    const { hostPath, readOnly = false } = volumeOf(name, container, parts)
    return { hostPath, containerPath: devicePath, readOnly }
  })
  return { devices }
}

function targetOf({ pod, containers }: PodState, { name }: Container, info: RuntimeInfo): Pick<ContainerConfig, 'targetContainerId'> {
  const target = findNamed(pod.spec?.ephemeralContainers, name)?.targetContainerName
  if (!target || !hasFeature(info, 'sharedProcessNamespace')) return {}
  const id = containers.find((record) => record.name === target && record.phase === 'running')?.id
  if (!id) throw new ConfigError(`unable to find target container ${target}`)
  return { targetContainerId: id }
}

function profileOf({ type, localhostProfile }: { type: string; localhostProfile?: string | undefined }, prefix: string): SecurityProfile {
  if (type === 'Localhost') return { type, localhostRef: prefix + localhostProfile }
  return { type: type === 'Unconfined' ? type : 'RuntimeDefault' }
}

/** Merges the pod's and the container's security contexts. The container's takes precedence. */
function securityOf(pod: Pod, container: Container, { config, info, volumes }: ContainerParts): ContainerSecurity {
  const podContext = pod.spec?.securityContext ?? {}
  const own = container.securityContext ?? {}
  const user = own.runAsUser ?? podContext.runAsUser
  const group = own.runAsGroup ?? podContext.runAsGroup
  const seccomp = own.seccompProfile ?? podContext.seccompProfile
  const appArmor = own.appArmorProfile ?? podContext.appArmorProfile
  const seLinux = (own.seLinuxOptions ?? podContext.seLinuxOptions) as ContainerSecurity['seLinux']
  const ofVolumes = hasFeature(info, 'users') ? [...volumes.values()].flatMap((volume) => volume.group ?? []) : []
  const groups = [...(podContext.supplementalGroups ?? []), ...(podContext.fsGroup === undefined ? [] : [podContext.fsGroup]), ...ofVolumes]
  return {
    ...(user === undefined ? {} : { runAsUser: user }),
    ...(group === undefined ? {} : { runAsGroup: group }),
    supplementalGroups: groups,
    privileged: own.privileged ?? false,
    readOnlyRootFilesystem: own.readOnlyRootFilesystem ?? false,
    noNewPrivileges: own.allowPrivilegeEscalation === false && !own.privileged,
    addCapabilities: own.capabilities?.add ?? [],
    dropCapabilities: own.capabilities?.drop ?? [],
    ...(podContext.supplementalGroupsPolicy === 'Strict' ? { supplementalGroupsPolicy: 'Strict' } : {}),
    ...(own.procMount === 'Unmasked' ? { procMount: 'Unmasked' } : {}),
    ...(seccomp ? { seccomp: profileOf(seccomp, `${config.directory}/seccomp/`) } : {}),
    ...(appArmor && hasFeature(info, 'appArmor') ? { appArmor: profileOf(appArmor, '') } : {}),
    ...(seLinux && hasFeature(info, 'seLinux') ? { seLinux } : {}),
  }
}

/** pkg/kubelet/kuberuntime/security_context.go verifyRunAsNonRoot. */
function checkNonRoot(pod: Pod, container: Container, { runAsUser }: ContainerSecurity, imageUser: PulledImage['user']): void {
  const nonRoot = container.securityContext?.runAsNonRoot ?? pod.spec?.securityContext?.runAsNonRoot
  if (!nonRoot) return
  const where = `(pod: "${formatPod(pod)}", container: ${container.name})`
  if (runAsUser === 0) throw new ConfigError(`container's runAsUser breaks non-root policy ${where}`)
  if (runAsUser === undefined && imageUser === 0) throw new ConfigError(`container has runAsNonRoot and image will run as root ${where}`)
  if (runAsUser === undefined && typeof imageUser === 'string')
    throw new ConfigError(
      `container has runAsNonRoot and image has non-numeric user (${imageUser}), cannot verify user is non-root ${where}`,
    )
}
