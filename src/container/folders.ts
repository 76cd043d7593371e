/** Carries the option `nodeMounts` into the container: the engine mounts each source, and the cluster inside shows it to its nodes. */
import type { NodeMount } from '../base/node-mappings.js'
import { openMountSources } from '../cluster/drivers/mount-sources.js'
import { isKernelPath, parseNodeMount, withHostPath } from '../config/node-mounts.js'
import type { ClusterOptions } from '../index.js'

/** `binds` are values of the engine's --mount, and `nodeMounts` has the container's paths. Throws 'InvalidOption'. */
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

/** The value is a line of CSV. */
function bindOf(source: string, target: string, uses: readonly NodeMount[]): string {
  return [
    `type=bind,"src=${source.replaceAll('"', '""')}",dst=${target}`,
    ...(uses.every(({ readOnly }) => readOnly) ? ['readonly'] : []),
    ...(uses.some(({ propagates }) => propagates) ? ['bind-propagation=rslave'] : []),
  ].join()
}
