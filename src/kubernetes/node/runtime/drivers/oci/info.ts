/** What the OCI runtime reports about itself to kubelets and in the start banner. */

import type { MachineWarning } from '../../../../../base/machine-warning.js'
import type { RuntimeFeatures, RuntimeInfo } from '../../runtime.js'
import { describeMachine } from '../machine.js'
import { hasRecursiveReadOnly } from '../mount-points.js'
import { appArmorSupport } from './apparmor.js'
import type { Host } from './host.js'
import { noRangeForPods } from './id-ranges.js'
import { noSubordinateIds } from './users.js'

function missingLimits({ groups, controllers, rootless }: Host): string | undefined {
  if (controllers.includes('cpu')) return undefined
  if (groups) return 'the cpu cgroup controller is not delegated, so CPU limits are not enforced'
  const cause = rootless ? 'rootless control groups need cgroup v2 and a systemd user session' : 'cannot create control groups'
  return `${cause}, so CPU is not limited and memory limits are checked once a second`
}

export function featuresOf(host: Host): RuntimeFeatures {
  return {
    images: true,
    users: host.uidCount > 1 || noSubordinateIds,
    capabilities: true,
    privileged: true,
    noNewPrivileges: true,
    readOnlyRootFilesystem: true,
    seccomp: true,
    appArmor: appArmorSupport(host),
    seLinux: 'the oci runtime does not label containers or volumes for SELinux',
    sysctls: true,
    userNamespaces: host.podRanges.length > 0 || noRangeForPods,
    sharedProcessNamespace: true,
    hostPID: true,
    hostIPC: true,
    hostname: true,
    mounts: true,
    recursiveReadOnlyMounts: hasRecursiveReadOnly || 'it needs Linux 5.12 or later',
    mountPropagation: true,
    blockDevices: true,
    deviceDrivers: true,
    resourceLimits: missingLimits(host) ?? true,
    hugePages: 'the oci runtime does not manage huge pages',
  }
}

export function describeRuntime(host: Host): RuntimeInfo {
  return {
    name: 'troupe-oci',
    version: '1.0.0',
    level: 'oci',
    reason: `${host.engines[0]}, ${host.rootless ? 'rootless' : 'as root'}`,
    resizes: host.groups !== undefined,
    features: featuresOf(host),
    handlers: host.engines,
    ...describeMachine(host.directory),
  }
}

export function hostWarnings(host: Host): MachineWarning[] {
  const pids = !host.controllers.includes('pids') && 'pods have no process limit without the pids controller'
  const limits = [missingLimits(host), pids].filter(Boolean).join('; ')
  const warnings: MachineWarning[] = limits ? [{ kind: 'cgroups', message: `full resource limits: ${limits}` }] : []
  if (!host.overlayOptions)
    warnings.push({ kind: 'overlayfs', message: 'overlayfs: it does not work in the data directory, so each container copies its image' })
  return warnings
}
