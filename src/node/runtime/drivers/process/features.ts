/** The pod features that the process runtime has at each isolation level. */
import type { RuntimeFeatures } from '../../runtime.js'
import type { Level } from './level.js'

const useOci = 'not supported by the process runtime; use --runtime oci'
const unsupported = 'not supported by the process runtime'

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
    resourceLimits:
      hasControlGroups ||
      "this node has no writable cgroups, so CPU is not limited, and each container's memory is only checked once a second, on Linux",
    hugePages: unsupported,
  }
}
