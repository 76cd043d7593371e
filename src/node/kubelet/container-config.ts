/** From a container's spec to what the runtime is asked to run: command, environment, mounts and security. */

import { Quantity } from '../../api/meta/quantity.js'
import type { Container, Pod, ResourceRequirements } from '../../api/types/core-v1.js'
import { messageOf } from '../../base/errors.js'
import { networkEnvironment } from '../network/loopback.js'
import { parseImage } from '../runtime/images.js'
import type { ContainerConfig, ContainerResources, ContainerSecurity, Mount, PulledImage } from '../runtime/runtime.js'
import { ConfigError, type EnvironmentSources, environmentOf, expand } from './environment.js'
import { formatPod } from './pod-state.js'
import type { VolumePlace, Volumes } from './volumes.js'

export interface ContainerParts {
  readonly attempt: number
  readonly logPath: string
  /** The pod's volumes by name. */
  readonly places: ReadonlyMap<string, VolumePlace>
  readonly volumes: Volumes
  readonly sources: EnvironmentSources
  /** The user the image runs as. */
  readonly imageUser: PulledImage['user']
}

/** Labels that tie a container to its pod, as upstream's (pkg/kubelet/types/labels.go), and what the pod asks of a simulated runtime. */
export function containerLabels(pod: Pod, container: string): Record<string, string> {
  return {
    'io.kubernetes.pod.name': pod.metadata.name,
    'io.kubernetes.pod.namespace': pod.metadata.namespace ?? '',
    'io.kubernetes.pod.uid': pod.metadata.uid ?? '',
    'io.kubernetes.container.name': container,
    ...Object.fromEntries(Object.entries(pod.metadata.annotations ?? {}).filter(([key]) => key.startsWith('troupe.dev/'))),
  }
}

/** Throws ConfigError when the spec cannot be carried out. */
export async function containerConfig(pod: Pod, container: Container, parts: ContainerParts): Promise<ContainerConfig> {
  const security = securityOf(pod, container)
  checkNonRoot(pod, container, security, parts.imageUser)
  const declared = await environmentOf(container, parts.sources)
  const given = new Set(declared.map(({ name }) => name))
  const env = [...declared, ...networkEnvironment(parts.sources.podIp).filter(({ name }) => !given.has(name))]
  const values = new Map(env.map(({ name, value }) => [name, value]))
  return {
    name: container.name,
    attempt: parts.attempt,
    image: container.image ?? '',
    command: (container.command ?? []).map((text) => expand(text, values)),
    args: (container.args ?? []).map((text) => expand(text, values)),
    ...(container.workingDir ? { workingDir: container.workingDir } : {}),
    env,
    mounts: await mountsOf(container, parts, values),
    logPath: parts.logPath,
    stdin: container.stdin ?? false,
    stdinOnce: container.stdinOnce ?? false,
    tty: container.tty ?? false,
    terminationMessagePath: container.terminationMessagePath || '/dev/termination-log',
    terminationMessagePolicy: container.terminationMessagePolicy === 'FallbackToLogsOnError' ? 'FallbackToLogsOnError' : 'File',
    ...(container.lifecycle?.stopSignal ? { stopSignal: container.lifecycle.stopSignal } : {}),
    ...runtimeResources(container.resources),
    security,
    runsToCompletion: runsToCompletion(pod, container),
    labels: containerLabels(pod, container.name),
  }
}

/** Init containers, and the main containers of Jobs and of pods that are Helm hooks. */
function runsToCompletion({ metadata, spec }: Pod, { name, restartPolicy }: Container): boolean {
  if (spec?.initContainers?.some((each) => each.name === name)) return restartPolicy !== 'Always'
  if ((restartPolicy ?? spec?.restartPolicy) === 'Always' || !spec?.containers.some((each) => each.name === name)) return false
  return metadata.ownerReferences?.some(({ kind }) => kind === 'Job') || metadata.annotations?.['helm.sh/hook'] !== undefined
}

/** What the runtime is to hold a container to. */
export function runtimeResources(resources: ResourceRequirements | undefined): ContainerResources {
  const memory = Quantity.tryParse(resources?.limits?.['memory'])
  const limit = Quantity.tryParse(resources?.limits?.['cpu'])
  const request = Quantity.tryParse(resources?.requests?.['cpu'])
  return {
    ...(memory && !memory.isZero() ? { memoryLimitBytes: Number(memory.value()) } : {}),
    ...(limit && !limit.isZero() ? { cpuLimitMillis: Number(limit.milliValue()) } : {}),
    ...(request && !request.isZero() ? { cpuRequestMillis: Number(request.milliValue()) } : {}),
  }
}

async function mountsOf(container: Container, parts: ContainerParts, values: ReadonlyMap<string, string>): Promise<Mount[]> {
  const mounts: Mount[] = []
  for (const { name, mountPath, readOnly, subPath, subPathExpr } of container.volumeMounts ?? []) {
    const volume = parts.places.get(name)
    if (volume === undefined) throw new ConfigError(`cannot find volume "${name}" to mount into container "${container.name}"`)
    const below = subPathExpr ? expand(subPathExpr, values) : subPath
    if (below !== undefined && /\$\(/.test(subPathExpr ?? '') && /\$\([^)]*\)/.test(below))
      throw new ConfigError(`failed to expand subPathExpr "${subPathExpr}"`)
    const { hostPath, inMemory, image } = volume
    const isInside = inMemory || image !== undefined
    mounts.push({
      ...(image ? { image: image.name } : {}),
      ...(isInside && below ? { subPath: below } : {}),
      hostPath: below && !isInside ? await parts.volumes.subPath(hostPath, below).catch(refusedSubPath) : hostPath,
      containerPath: mountPath,
      readOnly: image !== undefined || (readOnly ?? false),
    })
  }
  return mounts
}

/** The container's security context over the pod's. */
export function securityOf(pod: Pod, container: Container): ContainerSecurity {
  const [of, over] = [pod.spec?.securityContext ?? {}, container.securityContext ?? {}]
  const user = over.runAsUser ?? of.runAsUser
  const group = over.runAsGroup ?? of.runAsGroup
  const groups = [...(of.supplementalGroups ?? []), ...(of.fsGroup === undefined ? [] : [of.fsGroup])]
  return {
    ...(user === undefined ? {} : { runAsUser: user }),
    ...(group === undefined ? {} : { runAsGroup: group }),
    supplementalGroups: groups,
    privileged: over.privileged ?? false,
    readOnlyRootFilesystem: over.readOnlyRootFilesystem ?? false,
    noNewPrivileges: over.allowPrivilegeEscalation === false && !over.privileged,
    addCapabilities: over.capabilities?.add ?? [],
    dropCapabilities: over.capabilities?.drop ?? [],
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

/** The policy an image is pulled by: Always for :latest or no tag. */
export function pullPolicy({ image = '', imagePullPolicy }: Pick<Container, 'image' | 'imagePullPolicy'>): string {
  return imagePullPolicy ?? (parseImage(image)?.tag === 'latest' ? 'Always' : 'IfNotPresent')
}

function refusedSubPath(error: unknown): never {
  throw new ConfigError(messageOf(error))
}
