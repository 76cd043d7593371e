/** Translates the Runtime port's configurations into CRI messages. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { CodedError } from '../../../../../base/errors.js'
import { parseResolvConf } from '../../../network/resolv-conf.js'
import type { Received, Sent } from '../../message-table.js'
import type { ContainerConfig, ContainerResources, Mount, SandboxConfig, SecurityProfile } from '../../runtime.js'
import { periodMicroseconds, quotaOf, sharesOf } from '../cgroups.js'
import { maskedPathsOf } from '../masked-paths.js'
import type { CriInfo } from './info.js'
import * as messages from './messages.js'
import { cgroupParent } from './pod-cgroup.js'

/** Holds, as JSON, what a restarted kubelet needs and CRI does not return. */
export const recordAnnotation = 'troupe.dev/record'

const profileOf = (profile?: SecurityProfile) => profile && { ...profile, type: messages.profileTypes[profile.type] }
const integerOf = (value?: number) => (value === undefined ? undefined : { value })

function namespacesOf({ hostNetwork, namespaces }: SandboxConfig, targetId?: string) {
  const { pid = 'container', ipc = 'pod' } = namespaces ?? {}
  const modes = messages.namespaceModes
  const processes = targetId && pid === 'container' ? { pid: modes.target, targetId } : { pid: modes[pid] }
  return { network: hostNetwork ? modes.node : modes.pod, ipc: modes[ipc], ...processes }
}

function dnsOf(resolvConfFile: string) {
  const { nameservers, searches, options } = parseResolvConf(readFileSync(resolvConfFile, 'utf8'))
  return { servers: nameservers, searches, options: [...options].map(([name, value]) => (value ? `${name}:${value}` : name)) }
}

export function sandboxRequest({ annotations, ...config }: SandboxConfig, info: CriInfo): Sent<typeof messages.sandboxConfig> {
  const { name, uid, namespace, attempt, resolvConfFile, privileged } = config
  return {
    metadata: { name, uid, namespace, attempt },
    // On the host's network a pod has no UTS namespace of its own.
    hostname: config.hostNetwork ? '' : config.hostname,
    logDirectory: config.logDirectory ?? '/',
    dns: resolvConfFile ? dnsOf(resolvConfFile) : undefined,
    portMappings: config.portMappings?.map((mapping) => ({ ...mapping, protocol: messages.protocols[mapping.protocol] })),
    labels: config.labels,
    annotations: { ...annotations, [recordAnnotation]: JSON.stringify(config) },
    linux: {
      cgroupParent: cgroupParent(info, uid),
      security: { namespaces: namespacesOf(config), privileged, seccomp: profileOf({ type: 'RuntimeDefault' }) },
      sysctls: config.sysctls,
    },
  }
}

/** As under the kubelet's default of NoSwap, a container gets no swap where the kernel accounts for it. */
export function resourcesRequest(resources: ContainerResources, cgroups = '/sys/fs/cgroup'): Sent<typeof messages.resources> {
  const has = (...path: string[]) => existsSync(join(cgroups, ...path))
  // The root of a v2 hierarchy has no limits, so the file is in its children.
  const limitsSwap = () => ['', ...readdirSync(cgroups)].some((group) => has(group, 'memory.swap.max'))
  return {
    cpuPeriod: periodMicroseconds,
    cpuQuota: quotaOf(resources),
    cpuShares: sharesOf(resources),
    memoryLimitInBytes: resources.memoryLimitBytes,
    // On v1, the limit is for memory and swap together.
    memorySwapLimitInBytes: has('memory', 'memory.memsw.limit_in_bytes') ? resources.memoryLimitBytes : undefined,
    unified: has('cgroup.controllers') ? { 'memory.oom.group': '1', ...(limitsSwap() && { 'memory.swap.max': '0' }) } : undefined,
  }
}

/** A runtime skips the fields that are newer than itself, so those are refused here. */
export function requireSupported({ security, mounts, stopSignal }: ContainerConfig, info: CriInfo): void {
  const refuse = (field: string, runtime = `${info.name} ${info.version}`) => {
    throw new CodedError('CreateContainerConfig', `Cannot apply ${field}: ${runtime} does not support it`)
  }
  if (security.supplementalGroupsPolicy === 'Strict' && !info.strictGroups) refuse('supplementalGroupsPolicy Strict')
  if (mounts.some(({ image }) => image) && !info.imageVolumes) refuse('an image volume')
  if (stopSignal) refuse('lifecycle.stopSignal', 'the cri runtime')
}

function mountRequest({ image, subPath, propagation, ...mount }: Mount) {
  return image
    ? { ...mount, image: { image }, imageSubPath: subPath }
    : { ...mount, propagation: messages.propagations[propagation ?? 'None'] }
}

function securityRequest({ security }: ContainerConfig, image: Received<typeof messages.image>): Sent<typeof messages.containerSecurity> {
  const { runAsUser, runAsGroup, privileged, noNewPrivileges, supplementalGroups } = security
  // The runtime applies the image's user and group itself, but refuses a group that comes without a user.
  const imageUser = image.username ? { runAsUsername: image.username } : { runAsUser: image.uid ?? { value: 0 } }
  return {
    ...(runAsUser === undefined && runAsGroup !== undefined ? imageUser : { runAsUser: integerOf(runAsUser) }),
    runAsGroup: integerOf(runAsGroup),
    supplementalGroups,
    supplementalGroupsPolicy: messages.groupPolicies[security.supplementalGroupsPolicy ?? 'Merge'],
    privileged,
    noNewPrivileges,
    capabilities: { add: security.addCapabilities, drop: security.dropCapabilities },
    readOnlyRootfs: security.readOnlyRootFilesystem,
    seccomp: profileOf(security.seccomp ?? { type: 'Unconfined' }),
    appArmor: profileOf(security.appArmor),
    ...maskedPathsOf(security),
  }
}

/** The subPaths of `config.mounts` have been resolved, except in images. */
export function containerRequest(
  config: ContainerConfig,
  sandbox: SandboxConfig,
  image: Received<typeof messages.image>,
): Sent<typeof messages.containerConfig> {
  const { name, attempt, command, args, workingDir, env, labels, stdin, stdinOnce, tty } = config
  return {
    ...{ command, args, workingDir, env, labels, stdin, stdinOnce, tty },
    metadata: { name, attempt },
    image: { image: image.id, userSpecifiedImage: config.image },
    mounts: config.mounts.map(mountRequest),
    devices: config.devices?.map((device) => ({ ...device, permissions: device.readOnly ? 'r' : 'mrw' })),
    logPath: relative(sandbox.logDirectory ?? '/', config.logPath),
    linux: {
      resources: { ...resourcesRequest(config), oomScoreAdj: config.oomScoreAdj },
      security: { ...securityRequest(config, image), namespaces: namespacesOf(sandbox, config.targetContainerId) },
    },
  }
}
