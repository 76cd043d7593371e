/** What a CRI runtime can do, and whether it is ready. */
import { existsSync, readFileSync } from 'node:fs'
import { CodedError, codeOf } from '../../../../../base/errors.js'
import type { RuntimeFeatures, RuntimeInfo } from '../../runtime.js'
import { describeMachine } from '../machine.js'
import type { CriConnection } from './connection.js'
import { systemdDriver } from './messages.js'

export interface CriInfo extends RuntimeInfo {
  readonly cgroupDriver: 'systemd' | 'cgroupfs'
  readonly imageVolumes: boolean
}

/** containerd 1.x has no CRI fields for these settings, but includes them in its verbose status. */
interface ContainerdConfig {
  readonly disableApparmor?: boolean
  readonly containerd?: {
    readonly defaultRuntimeName: string
    readonly runtimes: Readonly<Record<string, { readonly options?: { readonly SystemdCgroup?: boolean } | null }>>
  }
}

const appArmorSwitch = '/sys/module/apparmor/parameters/enabled'

/** The first versions that mount an image with a subPath. Older ones ignore the fields. */
const imageVolumesSince: Readonly<Record<string, string>> = { containerd: '2.2', 'cri-o': '1.33' }

/** Rejects with RuntimeDown unless the runtime is ready. */
export async function readStatus(cri: CriConnection, verbose = false) {
  const response = await cri.call('Status', { verbose }, 10_000)
  const problem = (type: string) => {
    const { status, reason, message } = response.status?.conditions.find((each) => each.type === type) ?? {}
    return status ? undefined : `${type}=false reason:${reason} message:${message}`
  }
  const runtimeProblem = problem('RuntimeReady')
  if (runtimeProblem) throw new CodedError('RuntimeDown', runtimeProblem)
  return { ...response, networkProblem: problem('NetworkReady') }
}

export async function describeRuntime(cri: CriConnection): Promise<CriInfo> {
  const [status, { name, version: tag }] = await Promise.all([readStatus(cri, true), cri.call('Version', {}, 10_000)])
  const version = tag.replace(/^v/, '')
  const config: ContainerdConfig = JSON.parse(status.info['config'] ?? '{}')
  const cgroupDriver = (await usesSystemd(cri, config)) ? 'systemd' : 'cgroupfs'
  const handlers = new Set([...status.handlers.map((handler) => handler.name), ...Object.keys(config.containerd?.runtimes ?? {})])
  const hasAppArmor = !config.disableApparmor && existsSync(appArmorSwitch) && readFileSync(appArmorSwitch, 'utf8').startsWith('Y')
  const defaultHandler = status.handlers.find((handler) => handler.name === '')
  return {
    name,
    version,
    level: 'cri',
    reason: `${name} ${version}, ${cgroupDriver} cgroup driver`,
    resizes: true,
    features: {
      ...commonFeatures,
      appArmor: hasAppArmor || 'AppArmor is not enabled on the host or in the container runtime',
      recursiveReadOnlyMounts: defaultHandler?.features?.recursiveReadOnlyMounts || `${name} ${version} does not support it`,
    },
    handlers: [...handlers].filter(Boolean).sort(),
    strictGroups: status.features?.supplementalGroupsPolicy ?? false,
    networkProblem: status.networkProblem,
    cgroupDriver,
    imageVolumes: version.localeCompare(imageVolumesSince[name] ?? '', 'en', { numeric: true }) >= 0,
    ...describeMachine(cri.directory),
  }
}

async function usesSystemd(cri: CriConnection, { containerd }: ContainerdConfig): Promise<boolean> {
  try {
    return (await cri.call('RuntimeConfig', {})).linux?.cgroupDriver === systemdDriver
  } catch (error) {
    if (codeOf(error) !== 'Unimplemented') throw error
    return containerd?.runtimes[containerd.defaultRuntimeName]?.options?.SystemdCgroup === true
  }
}

const commonFeatures: Omit<RuntimeFeatures, 'appArmor' | 'recursiveReadOnlyMounts'> = {
  images: true,
  users: true,
  capabilities: true,
  privileged: true,
  noNewPrivileges: true,
  readOnlyRootFilesystem: true,
  seccomp: true,
  seLinux: 'the cri runtime does not label containers or volumes for SELinux',
  sysctls: true,
  userNamespaces: 'the cri runtime does not create a user namespace per pod',
  sharedProcessNamespace: true,
  hostPID: true,
  hostIPC: true,
  hostname: true,
  mounts: true,
  mountPropagation: true,
  blockDevices: true,
  deviceDrivers: true,
  resourceLimits: true,
  hugePages: 'the cri runtime does not manage huge pages',
}
