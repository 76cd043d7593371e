/** Decides once which paths of this machine an older data directory keeps on its nodes (machine/inherited-paths.ts). */
import { realpathSync } from 'node:fs'
import { posix } from 'node:path'
import { messageOf } from '../../../base/errors.js'
import { readLocation, relocate } from '../../../base/machine/data-location.js'
import { inheritedKey, inheritedPathsOf } from '../../../base/machine/inherited-paths.js'
import { kubeletPath, logLinksPath, podLogsPath, systemPaths } from '../../../base/node-layout.js'
import { isAtOrBelow, type MachinePath, type NodeMount } from '../../../base/node-mappings.js'
import type { PersistentVolume, PodSpec, PodTemplate, PodTemplateSpec } from '../../../kubernetes/api/types/core-v1.js'
import { provisionedPath } from '../../../kubernetes/api/volumes/provisioned.js'
import { type Client, createClient } from '../../../kubernetes/client/client.js'
import type { ApiObject, ResourceType } from '../../../kubernetes/client/resources.js'
import * as resources from '../../../kubernetes/client/resources.js'
import { isNotFound } from '../../../kubernetes/client/status-error.js'
import type { ActorSystem } from '../actor-system.js'
import { type DataDir, openDataDir } from './data-dir.js'

type Warn = (message: string) => void

/** A pod that mounts one of these monitors its node. The machine's would give every pod far more than that pod's files. */
const neverInherited = ['/', '/var/log']

type Workload = ApiObject & { readonly spec?: { readonly template?: PodTemplateSpec | undefined } | undefined }

const podTemplates = resources.resourceType<PodTemplate>('v1', 'podtemplates', 'PodTemplate', true)
const workloads: readonly ResourceType<Workload>[] = [
  resources.deployments,
  resources.replicaSets,
  resources.statefulSets,
  resources.daemonSets,
  resources.jobs,
  resources.replicationControllers,
]

const normalized = (path: string): string => posix.resolve('/', path)

/** Returns the paths that a pod's containers mount. Where the volume's path is never inherited, a subPath may still be. */
function usesOfPod(spec: PodSpec | undefined): MachinePath[] {
  const containers = [...(spec?.initContainers ?? []), ...(spec?.containers ?? []), ...(spec?.ephemeralContainers ?? [])]
  const mounts = containers.flatMap(({ volumeMounts = [] }) => volumeMounts)
  return mounts.flatMap(({ name, subPath = '', readOnly = false }) => {
    const volume = spec?.volumes?.find((one) => one.name === name)?.hostPath
    if (!volume) return []
    const path = normalized(volume.path)
    return { path: neverInherited.includes(path) ? posix.resolve(path, subPath) : path, readOnly }
  })
}

function usesOfVolume(volume: PersistentVolume): MachinePath[] {
  const path = (volume.spec?.hostPath ?? volume.spec?.local)?.path
  return path === undefined || provisionedPath(volume) ? [] : [{ path: normalized(path), readOnly: false }]
}

/** Returns the paths that the stored pods, pod templates and PersistentVolumes use. */
async function storedUses(client: Client): Promise<MachinePath[]> {
  const list = async <T extends ApiObject>(resource: ResourceType<T>): Promise<readonly T[]> => {
    // A flag of the API server can turn a resource off.
    const found = await client.list(resource).catch((error: unknown) => {
      if (!isNotFound(error)) throw error
    })
    return found?.items ?? []
  }
  const specs: (PodSpec | undefined)[] = []
  for (const { spec } of await list(resources.pods)) specs.push(spec)
  for (const { template } of await list(podTemplates)) specs.push(template?.spec)
  for (const resource of workloads) for (const { spec } of await list(resource)) specs.push(spec?.template?.spec)
  for (const { spec } of await list(resources.cronJobs)) specs.push(spec?.jobTemplate.spec?.template.spec)
  const volumes = await list(resources.persistentVolumes)
  return [...specs.flatMap(usesOfPod), ...volumes.flatMap(usesOfVolume)]
}

/** Undefined if the machine lacks the path. It may be in a folder that only a container's user can enter. */
function realPathOf(path: string): string | undefined {
  try {
    return realpathSync(path)
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EACCES' ? path : undefined
  }
}

/** Returns the fewest paths that give each use the files that it had. `mounts` are the node mounts. */
export function pathsToInherit(uses: readonly MachinePath[], mounts: readonly NodeMount[]): MachinePath[] {
  const ofNodes = [kubeletPath, podLogsPath, logLinksPath, ...mounts.filter(({ node }) => !node).map(({ nodePath }) => nodePath)]
  const isNeeded = ({ path, readOnly }: MachinePath): boolean => {
    const real = realPathOf(path)
    if (real === undefined || neverInherited.includes(real) || ofNodes.some((parent) => isAtOrBelow(path, parent))) return false
    if (/^\/(proc|sys|dev(?!\/shm))(\/|$)/.test(real)) return false
    return !readOnly || !systemPaths.some((parent) => isAtOrBelow(path, parent) || isAtOrBelow(real, parent))
  }
  const parentsFirst = uses.filter(isNeeded).sort((a, b) => a.path.length - b.path.length || Number(a.readOnly) - Number(b.readOnly))
  const kept: MachinePath[] = []
  for (const use of parentsFirst) {
    const real = realPathOf(use.path) ?? use.path
    // A link that leaves its parent would lead to the node's own files.
    const covers = ({ path, readOnly }: MachinePath): boolean =>
      isAtOrBelow(use.path, path) && isAtOrBelow(real, realPathOf(path) ?? path) && (!readOnly || use.readOnly)
    if (!kept.some(covers)) kept.push(use)
  }
  return kept
}

async function recordPaths({ transport, context }: ActorSystem, dataDir: DataDir, mounts: readonly NodeMount[], warn: Warn): Promise<void> {
  const stored = await storedUses(createClient({ transport, clock: context.clock, userAgent: 'troupe' }))
  const formerPaths = readLocation(dataDir.path)?.paths ?? []
  const uses = stored.map((use) => ({ ...use, path: relocate(use.path, dataDir.path, formerPaths) }))
  await dataDir.writeState({ ...(await dataDir.readState()), [inheritedKey]: pathsToInherit(uses, mounts) })
  for (const path of neverInherited.filter((one) => uses.some((use) => use.path === one)))
    warn(
      `Pods that mount the hostPath ${path} see their node's own files. Name the folders of this machine that they need with --node-mount`,
    )
}

/** Call it at each start of an oci cluster, once the API serves. Until it has recorded the paths, the kubelets set up no hostPath. */
export async function inheritPaths(actors: ActorSystem, dataDir: DataDir, mounts: readonly NodeMount[], warn: Warn): Promise<void> {
  if (!inheritedPathsOf(dataDir.path))
    await recordPaths(actors, dataDir, mounts, warn).catch((error: unknown) =>
      warn(`Cannot look up the hostPaths of this data directory, so their pods wait until the next start: ${messageOf(error)}`),
    )
  const paths = (inheritedPathsOf(dataDir.path) ?? []).map(({ path, readOnly }) => (readOnly ? `${path} (read-only)` : path))
  if (paths.length > 0)
    warn(
      `The nodes mount these paths of this machine, because the cluster used them under Troupe 0.5.0 or earlier: ${paths.join(', ')}. ` +
        'Drop them with --forget node-mount',
    )
}

/** For a cluster that is not running. */
export async function forgetInheritedPaths(directory: string): Promise<void> {
  const dataDir = await openDataDir(directory)
  try {
    await dataDir.writeState({ ...(await dataDir.readState()), [inheritedKey]: [] })
  } finally {
    await dataDir.release()
  }
}
