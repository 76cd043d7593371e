/**
 * The OCI runtime's server: one process per cluster that owns the containers and the pod network of all nodes. launch.ts starts it in
 * its namespaces. It exits when its standard input ends, and the kernel then kills everything in its PID namespace.
 */

import { existsSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { ContainerdRegistry } from '../../../../../base/containerd-registry.js'
import { CodedError } from '../../../../../base/errors.js'
import { isOwnContainer } from '../../../../../base/machine/engine-host.js'
import { ownRootOf } from '../../../../../base/node-layout.js'
import { type StoreChoice, withPullAdvice } from '../../../../images/advice.js'
import { type NodeFiles, nodeHosts } from '../../../../images/drivers/node-hosts.js'
import { type RegistryOptions, withRegistries } from '../../../../images/drivers/settings.js'
import { openImageStore } from '../../../../images/drivers/store.js'
import type { LayeredImageStore } from '../../../../images/types.js'
import { servePodFaults } from '../../../faults/drivers/pod-faults.js'
import { openPodNetwork } from '../../../network/drivers/pod-network.js'
import { contains, ipv4Range } from '../../../network/ipam.js'
import type { PodNetworkConfig } from '../../../network/protocol.js'
import type { NodeContents, NodeShellRequest } from '../../protocol.js'
import type { MemoryOptions, PulledImage, PullOptions, RuntimeState } from '../../runtime.js'
import { detachDisks, localVolumeCalls } from '../local-volumes.js'
import { mountMemory } from '../mount-points.js'
import { serveRuntime } from '../serve.js'
import { directoryBytes, readVolumeFile } from '../volume-files.js'
import { OciContainers } from './containers.js'
import { tryEngine } from './engine-trial.js'
import { prepareHost } from './host.js'
import { describeRuntime, hostWarnings } from './info.js'
import type { OciSetup } from './probe.js'

export interface OciServerOptions {
  readonly socket: string
  /** For writable layers. It is emptied at the start. */
  readonly directory: string
  readonly setup: OciSetup
  readonly network: PodNetworkConfig
  readonly registries?: Registries
}

export interface Registries extends RegistryOptions, Pick<NodeFiles, 'mounts'> {
  readonly containerdRegistry?: ContainerdRegistry | undefined
  /** Holds the directory of each node. */
  readonly nodesDirectory?: string
  /** Holds the cluster's own image names. */
  readonly dataDir?: string
  /** How `troupe image` gets an image to this cluster, for the advice after a failed pull. */
  readonly importTo?: StoreChoice
}

function ownRootsIn(nodesDirectory: string | undefined): string[] {
  if (!nodesDirectory || !existsSync(nodesDirectory)) return []
  return readdirSync(nodesDirectory).map((node) => ownRootOf(join(nodesDirectory, node)))
}

async function main(options: OciServerOptions): Promise<void> {
  const end = () => {
    for (const path of [options.socket, options.network.socket]) rmSync(path, { force: true })
    process.exit(0)
  }
  process.stdin.on('end', end).on('error', end).resume()
  process.umask(0o022)
  const host = prepareHost(options.directory, options.setup.engine)
  const [network] = await Promise.all([openPodNetwork({ runDirectory: host.runDirectory, config: options.network }), tryEngine(host)])
  const { registries = {} } = options
  const images = openImageStore(
    { env: withRegistries(process.env, registries), dataDir: registries.dataDir },
    {
      hostsOf: nodeHosts(registries.containerdRegistry, { mounts: registries.mounts, roots: () => ownRootsIn(registries.nodesDirectory) }),
      clusterNetwork: {
        publishedPorts: options.network.published ?? [],
        hostLoopbackPorts: options.network.hostLoopbackPorts ?? [],
        servesOnHost: (port) => network.servesOnHost(port),
        contains: (address) => options.network.ranges.some((range) => contains(ipv4Range(range), address)),
        connect: (address) => network.dial(address),
      },
    },
  )
  // A store that cannot be used is reported by each pull.
  await images.keepClusterLayers().catch(() => {})
  // A cluster in a container does not see the machine's shared images.
  const importTo = isOwnContainer() ? { name: registries.importTo?.name } : registries.importTo
  const containers = new OciContainers(host, images, network)
  servePodFaults(network, options.network, containers, host.groups !== undefined)
  network.handle({
    async nodeShell(request: NodeShellRequest) {
      const { prepareNodeShell } = await import('./node-shell.js')
      return prepareNodeShell(host, request, {
        network: await network.nodeNamespace(request.node),
        hasUser: options.setup.rootless,
        socket: options.network.socket,
      })
    },
    nodeContents: ({ node }: { readonly node: string }) => contentsOf(containers.list(node), images),
  })
  await serveRuntime(options.socket, containers, {
    info: () => describeRuntime(host),
    pullImage: (params) => pullImage(images, importTo, params['image'] as string, params['options'] as PullOptions | undefined),
    listImages: async () =>
      (await images.list()).map((image) => ({ names: [...image.repoDigests, ...image.repoTags], sizeBytes: image.size })),
    // The mount exists only in this namespace. The kernel detaches it when the kubelet removes the directory.
    mountMemory: (params) => mountMemory(params['directory'] as string, params['options'] as MemoryOptions),
    ...localVolumeCalls(host.rootless ? 'rootless' : 'root'),
    detachDisks: ({ directory, losesUnsynced }) =>
      detachDisks(directory as string, losesUnsynced ? join(host.runDirectory, 'shutdown') : undefined),
    readVolumeFile: ({ volume, path }) => readVolumeFile(volume as string, path as string),
    diskUsage: async (params) => ({
      containers: await Promise.all((params['containers'] as string[]).map((id) => containers.writtenBytes(id))),
      directories: await Promise.all((params['directories'] as string[]).map((path) => directoryBytes(path))),
    }),
  })
  const { level, reason } = describeRuntime(host)
  process.stdout.write(`${JSON.stringify({ type: 'ready', level, reason, warnings: [...hostWarnings(host), ...network.warnings] })}\n`)
}

async function contentsOf({ sandboxes, containers }: RuntimeState, store: LayeredImageStore): Promise<NodeContents> {
  const images = (await store.list()).map(({ id, repoTags, repoDigests, size }) => ({ id, repoTags, repoDigests, size }))
  return {
    images,
    containers: containers.map((container) => {
      const { name = '', namespace = '' } = sandboxes.find(({ id }) => id === container.sandboxId)?.config ?? {}
      const imageId = images.find(({ repoDigests }) => repoDigests.includes(container.imageId))?.id ?? container.imageId
      return { ...container, imageId, pod: name, namespace }
    }),
  }
}

async function pullImage(
  images: LayeredImageStore,
  importTo: StoreChoice | undefined,
  reference: string,
  options: PullOptions = { policy: 'IfNotPresent' },
): Promise<PulledImage> {
  try {
    const { id, repoDigests, unverifiedDigests = [], size, config } = await images.pull(reference, { ...options, unpack: true })
    const lease = await images.acquireLayers(id)
    await lease.release()
    const [user = ''] = config.user.split(':')
    const digest = reference.split('@')[1]
    const isPinned = (name: string): boolean => name.endsWith(`@${digest}`)
    return {
      id: repoDigests.find(isPinned) ?? repoDigests[0] ?? id,
      isUnverified: unverifiedDigests.some(isPinned) && !repoDigests.some(isPinned),
      sizeBytes: size,
      user: /^\d*$/.test(user) ? Number(user) : user,
      warnings: lease.warnings,
    }
  } catch (error) {
    if (error instanceof CodedError && ['InvalidImageName', 'ErrImageNeverPull'].includes(error.code)) throw error
    throw new CodedError('ImagePull', withPullAdvice(error, reference, importTo))
  }
}

await main(JSON.parse(process.env['TROUPE_OCI_OPTIONS'] ?? '{}') as OciServerOptions)
