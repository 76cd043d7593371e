/**
 * Applies the device plugins' Allocate responses to a container's configuration. If two responses conflict, the first wins. The pod's own
 * mounts take precedence over those of any plugin.
 */
import type { ContainerConfig, Mount, NodeLocation } from '../../runtime/runtime.js'
import type { ContainerEdits } from './messages.js'

/**
 * Both methods translate a path on the node into a path on this machine. prepare() treats the path as a hostPath volume, and creates it if
 * it is missing.
 */
export interface NodePaths {
  locate(path: string): NodeLocation
  prepare(path: string): Promise<Pick<Mount, 'hostPath' | 'onNode'>>
}

/** Before the API had a field for CDI devices, plugins named them in these annotations. */
const isCdiAnnotation = ([key]: [string, string]): boolean => key.startsWith('cdi.k8s.io/')

const entriesOf = (edits: readonly ContainerEdits[], field: 'env' | 'annotations'): [string, string][] => [
  ...new Map(edits.toReversed().flatMap((one) => Object.entries(one[field]))),
]

export const variablesOf = (edits: readonly ContainerEdits[]): ContainerConfig['env'] =>
  entriesOf(edits, 'env').map(([name, value]) => ({ name, value }))

export function cdiNamesOf(edits: readonly ContainerEdits[]): string[] {
  const annotated = entriesOf(edits, 'annotations').filter(isCdiAnnotation)
  return [...edits.flatMap(({ cdiDevices }) => cdiDevices.map(({ name }) => name)), ...annotated.flatMap(([, names]) => names.split(','))]
}

/** Adds the mounts, device nodes and annotations. */
export async function withEdits(config: ContainerConfig, edits: readonly ContainerEdits[], paths: NodePaths): Promise<ContainerConfig> {
  const mounts: Mount[] = []
  for (const mount of edits.flatMap((one) => one.mounts).map(withAbsolutePaths)) {
    const { hostPath, onNode } = await paths.prepare(mount.hostPath)
    mounts.push({ ...mount, hostPath, ...(onNode ? { onNode } : {}) })
  }
  const devices = edits
    .flatMap((one) => one.devices)
    .map(withAbsolutePaths)
    .map(({ hostPath, containerPath, permissions }) => ({
      hostPath: paths.locate(hostPath).location,
      containerPath,
      readOnly: !(permissions || 'rw').includes('w'),
    }))
  return {
    ...config,
    mounts: firstAtEachPath([...config.mounts, ...mounts]),
    devices: firstAtEachPath([...(config.devices ?? []), ...devices]),
    annotations: Object.fromEntries(entriesOf(edits, 'annotations').filter((entry) => !isCdiAnnotation(entry))),
  }
}

function withAbsolutePaths<T extends Pick<Mount, 'hostPath' | 'containerPath'>>(given: T): T {
  const path = given.containerPath || given.hostPath
  if (!given.hostPath.startsWith('/')) throw new Error(`a device plugin returned the host path "${given.hostPath}", which is not absolute`)
  return { ...given, containerPath: path.startsWith('/') ? path : `/${path}` }
}

const firstAtEachPath = <T extends { readonly containerPath: string }>(all: readonly T[]): T[] =>
  all.filter((one) => one === all.find(({ containerPath }) => containerPath === one.containerPath))
