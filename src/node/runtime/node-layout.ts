/** The places in a node's directory that pods see at a real node's paths. */
import type { NodeMount } from '../../base/node-mappings.js'

export const kubeletPath = '/var/lib/kubelet'
export const podLogsPath = '/var/log/pods'
export const logLinksPath = '/var/log/containers'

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
