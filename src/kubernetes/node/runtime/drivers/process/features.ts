/** The pod features that the process runtime has at each isolation level. */

import type { MachineWarning } from '../../../../../base/machine-warning.js'
import type { RuntimeFeatures } from '../../runtime.js'
import type { Level } from './level.js'

const useOci = 'not supported by the process runtime; use --runtime oci'
const unsupported = 'not supported by the process runtime'

/** What pods lack at this level, for the start banner. */
export function levelWarnings({ name, reason, isTimeout }: Level): MachineWarning[] {
  const lost = 'volumes, service account tokens, a hostname and separation from your files and processes'
  return name === 'plain' ? [{ kind: 'namespaces', message: `${lost}: there are no namespaces (${reason})`, isTimeout }] : []
}

export function featuresOf(level: Level, hasControlGroups: boolean): RuntimeFeatures {
  const namespaces = level.name === 'ns' || `the process runtime has no namespaces on this node (${level.reason})`
  const root = level.users || 'the process runtime needs root and Linux namespaces for this; use --runtime oci'
  return {
    images: 'the process runtime pulls no images; use --runtime oci',
    users: root,
    capabilities: root,
    privileged: root,
    noNewPrivileges: root,
    readOnlyRootFilesystem: namespaces,
    seccomp: useOci,
    appArmor: unsupported,
    seLinux: unsupported,
    sysctls: namespaces,
    userNamespaces: unsupported,
    sharedProcessNamespace: true,
    hostPID: level.name === 'plain' || root,
    hostIPC: level.name === 'plain' || root,
    hostname: namespaces,
    mounts: namespaces,
    recursiveReadOnlyMounts: useOci,
    mountPropagation: useOci,
    blockDevices: useOci,
    deviceDrivers:
      'devices are allocated and reserved, but the process runtime has no DRA drivers to add them to containers; use --runtime oci',
    resourceLimits:
      hasControlGroups ||
      "this node has no writable cgroups, so CPU is not limited, and each container's memory is only checked once a second, on Linux",
    hugePages: unsupported,
  }
}
