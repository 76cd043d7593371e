/** The syntax and rules of the option `nodeMounts`. The syntax is that of k3d's --volume. */
import { CodedError } from '../../base/errors.js'
import { isAtOrBelow, type NodeMount } from '../../base/node-mappings.js'

/**
 * HOST_PATH may contain colons, as on Windows. k3d's node filter, such as `@server:0`, is parsed as a node's name so an error can quote it.
 */
const pattern = /^(.+):(\/[^:]*?)(?::([a-z,]+))?(?:@([^/@:]+(?::[\d*]+)?))?$/is
const kubeletPaths = ['/var/lib/kubelet', '/var/log/pods', '/var/log/containers']
const seccompPath = '/var/lib/kubelet/seccomp'
/** Where kind and k3s keep the volumes of their default StorageClass. */
const localPathDirectories = ['/var/local-path-provisioner', '/var/lib/rancher/k3s/storage']

export const cannotMount = (text: string, problem: string): CodedError =>
  new CodedError('InvalidOption', `Cannot mount "${text}": ${problem}`, { details: { option: 'nodeMounts' } })

export const isKernelPath = (path: string): boolean => isAtOrBelow(path, '/proc') || isAtOrBelow(path, '/sys')
export const holdsVolumes = ({ nodePath }: NodeMount): boolean => localPathDirectories.includes(nodePath)

/** The folders in which the built-in provisioner keeps a cluster's volumes. */
export function volumeFoldersOf(dataDirectory: string, mounts: readonly NodeMount[]): string[] {
  const chosen = mounts.find(holdsVolumes)
  return [`${dataDirectory}/volumes`, ...(chosen ? [chosen.hostPath] : [])]
}

/** Throws 'InvalidOption'. */
export function parseNodeMount(text: string): NodeMount {
  const [, hostPath, path, list, node] = pattern.exec(text) ?? []
  if (!hostPath || !path) throw cannotMount(text, 'it must be HOST_PATH:NODE_PATH[:ro][@NODE], with an absolute NODE_PATH')
  const options = list?.split(',') ?? []
  if (options.includes('rshared'))
    throw cannotMount(text, 'the mounts of pods cannot propagate to this machine (rshared, Bidirectional). Use rslave (HostToContainer)')
  const unknown = options.find((option) => !['ro', 'rw', 'rslave'].includes(option))
  if (unknown !== undefined) throw cannotMount(text, `"${unknown}" is not one of the options ro, rw and rslave`)
  const readOnly = options.includes('ro')
  if (readOnly && options.includes('rw')) throw cannotMount(text, 'it cannot be both ro and rw')
  const names = path.split('/').filter((name) => name !== '' && name !== '.')
  if (names.includes('..')) throw cannotMount(text, 'NODE_PATH must not contain ".."')
  return { hostPath, nodePath: `/${names.join('/')}`, readOnly, propagates: options.includes('rslave'), ...(node && { node }) }
}

/** Returns an item of the option with `change` applied to its HOST_PATH. Throws 'InvalidOption'. */
export function withHostPath(text: string, change: (hostPath: string) => string): string {
  const { hostPath } = parseNodeMount(text)
  return `${change(hostPath)}${text.slice(hostPath.length)}`
}

function obstacleTo(mount: NodeMount, nodeNames: readonly string[]): string | undefined {
  const { hostPath, nodePath, node, readOnly } = mount
  const ofKubelet = kubeletPaths.find((path) => isAtOrBelow(nodePath, path))
  if (node && !nodeNames.includes(node)) return `"${node}" is not among the cluster's nodes: ${nodeNames.join(', ')}`
  if (!node && nodeNames.some((name) => nodePath.endsWith(`@${name}`))) return '@NODE must come after the options'
  if (nodePath === '/') return "a node's root cannot be replaced"
  if (isKernelPath(nodePath) && hostPath.replace(/\/$/, '') !== nodePath) return '/proc and /sys belong to the kernel'
  if (ofKubelet && !isAtOrBelow(nodePath, seccompPath))
    return `the kubelet keeps ${ofKubelet} in the data directory. Use --data-dir to move that`
  return holdsVolumes(mount) && readOnly ? 'volumes are created there, so it cannot be read-only' : undefined
}

/** Throws 'InvalidOption'. */
export function nodeMountsOf(texts: readonly string[], nodeNames: readonly string[]): NodeMount[] {
  const mounts: NodeMount[] = []
  for (const text of texts) {
    const mount = parseNodeMount(text)
    const rival = texts[mounts.findIndex(({ nodePath, node }) => nodePath === mount.nodePath && node === mount.node)]
    const problem = rival ? `"${rival}" has the same NODE_PATH` : obstacleTo(mount, nodeNames)
    if (problem) throw cannotMount(text, problem)
    mounts.push(mount)
  }
  return mounts
}

/** Returns the mounts that apply to a node. A mount for that node replaces a mount for all nodes at the same path. */
export function mountsOfNode(mounts: readonly NodeMount[], name: string): NodeMount[] {
  const own = mounts.filter(({ node }) => node === name)
  return [...mounts.filter(({ node, nodePath }) => !node && own.every((mount) => mount.nodePath !== nodePath)), ...own]
}
