/** The link from a data directory on the host to the cluster's volume. The directory has only this record and the kubeconfig. */

import { peekState } from '../../cluster/threads/drivers/data-dir.js'
import type { Cluster } from '../../library/index.js'
import { type Engine, removeContainer, runEngine, volumesOf } from './container-engine.js'
import type { Routes } from './socket/handler.js'

/** `container` in state.json. */
export interface ContainerRecord {
  readonly engine: Engine
  /** The name of the container, and of its volume. */
  readonly name: string
}

export interface ContainerCluster
  extends Pick<Cluster, 'name' | 'server' | 'kubeconfigPath' | 'dataDir' | 'runtime' | 'publishedPorts' | 'crashes' | 'stop'> {
  readonly container: ContainerRecord
  /** Resolves if the container ends without stop(). `failed` is false if someone has stopped it through Docker or Podman. */
  readonly ended: Promise<{ readonly failed: boolean }>
  routes(startedAt: number): Routes
}

export const containerOf = (dataDir: string): ContainerRecord | undefined => peekState(dataDir)['container'] as ContainerRecord | undefined

/** Removes the container and the volume. Resolves with false if the engine has no such volume. Throws 'RuntimeUnavailable'. */
export async function removeFromEngine({ engine, name }: ContainerRecord): Promise<boolean> {
  const hasVolume = (await volumesOf(engine)).includes(name)
  await removeContainer(engine, name)
  if (hasVolume) await runEngine(engine, ['volume', 'rm', name])
  return hasVolume
}
