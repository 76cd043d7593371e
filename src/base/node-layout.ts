/** Where the files of a node are: in its directory, or among the machine's. */
import type { NodeMount } from './node-mappings.js'

export const kubeletPath = '/var/lib/kubelet'
export const podLogsPath = '/var/log/pods'
export const logLinksPath = '/var/log/containers'

export const programFolders = ['/bin', '/sbin', '/lib', '/lib32', '/lib64', '/libx32']

/** The machine's paths that an oci node shows, read-only. Of /usr and /etc, only parts that hold no files of a user are listed. */
export const systemPaths: readonly string[] = [
  ...['/proc', '/sys', '/dev', '/run/udev/data'],
  ...programFolders,
  ...[...programFolders, '/libexec', '/share'].map((path) => `/usr${path}`),
  ...['alternatives', 'ld.so.cache', 'localtime', 'os-release', 'resolv.conf', 'services', 'timezone'].map((name) => `/etc/${name}`),
  ...['/etc/ssl/certs', '/etc/ca-certificates', '/etc/pki/ca-trust', '/etc/pki/tls/certs'],
]

export const podLogsOf = (directory: string): string => `${directory}/logs`
export const logLinksOf = (directory: string): string => `${directory}/log-links`
/** The root of an oci node. On cri, it holds only the hostPaths that cannot be created on the host. */
export const ownRootOf = (directory: string): string => `${directory}/root`

/** A sentence for a user who may have meant the machine's files. */
export const mountAdvice = (path: string): string =>
  `A node has its own files. To use this machine's, start the cluster with --node-mount ${path}:${path}, or the option nodeMounts`

/**
 * Returns a mount for each provisioned volume that one of `paths` is in. So the path in a PersistentVolume works on every node, although
 * no parent directory shows the volume. `folders` hold the volumes.
 */
export function volumeMountsFor(paths: readonly string[], folders: readonly string[]): NodeMount[] {
  const volumes = folders.flatMap((folder) =>
    paths.flatMap((path) => {
      const name = path.startsWith(`${folder}/`) && /^pvc-[-0-9a-f]{36}(?=\/|$)/.exec(path.slice(folder.length + 1))?.[0]
      return name ? `${folder}/${name}` : []
    }),
  )
  return [...new Set(volumes)].map((path) => ({ hostPath: path, nodePath: path, readOnly: false }))
}
