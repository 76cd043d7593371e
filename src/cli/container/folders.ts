/** Implements `nodeMounts` for a cluster in a container. The engine mounts each source there, and the cluster mounts it on its nodes. */
import type { NodeMount } from '../../base/node-mappings.js'
import { isKernelPath, parseNodeMount, withHostPath } from '../../cluster/config/node-mounts.js'
import { openMountSources } from '../../cluster/threads/drivers/mount-sources.js'
import type { ClusterOptions } from '../../library/index.js'

/** Returns the values for the engine's --mount flags, and `nodeMounts` rewritten to paths in the container. Throws 'InvalidOption'. */
export function shareFolders({ nodeMounts = [], onLog }: ClusterOptions, dataDir: string): { binds: string[]; nodeMounts: string[] } {
  const warn = (message: string): void => onLog?.({ at: Date.now(), level: 'warn', actor: 'cluster', message })
  const mounts = openMountSources(nodeMounts.map(parseNodeMount), dataDir, warn)
  const sources = [...new Set(mounts.map(({ hostPath }) => hostPath))]
  const targetOf = (source = ''): string => (isKernelPath(source) ? source : `/mnt/troupe/${sources.indexOf(source)}`)
  const usesOf = (source: string): NodeMount[] => mounts.filter(({ hostPath }) => hostPath === source)
  return {
    // The container has its own /proc and /sys.
    binds: sources.filter((source) => !isKernelPath(source)).map((source) => bindOf(source, targetOf(source), usesOf(source))),
    nodeMounts: nodeMounts.map((text, i) => withHostPath(text, () => targetOf(mounts[i]?.hostPath))),
  }
}

/** Returns a value for --mount. The engine parses it as a line of CSV, so the source is quoted. */
function bindOf(source: string, target: string, uses: readonly NodeMount[]): string {
  return [
    `type=bind,"src=${source.replaceAll('"', '""')}",dst=${target}`,
    ...(uses.every(({ readOnly }) => readOnly) ? ['readonly'] : []),
    ...(uses.some(({ propagates }) => propagates) ? ['bind-propagation=rslave'] : []),
  ].join()
}
