/** The link from a data directory on the host to the cluster's volume. The directory has only this record and the kubeconfig. */
import { peekState } from '../../cluster/drivers/data-dir.js'
import { type Engine, removeContainer, runEngine, volumesOf } from './engine.js'
import type { PublishedPort } from './ports.js'

/** `container` in state.json. */
export interface ContainerRecord {
  readonly engine: Engine
  /** The name of the container, and of its volume. */
  readonly name: string
}

export interface RunningContainer extends ContainerRecord {
  readonly published: readonly PublishedPort[]
}

/** Its lines of the start banner. */
export function containerBanner({ name, published }: RunningContainer): string[] {
  const ports = published.map(({ hostPort, target }) => `127.0.0.1:${hostPort} -> ${target}`).join(', ')
  return [`Container    ${name}`, `Published    ${ports || 'none; --publish adds the ports of Ingresses, NodePorts and LoadBalancers'}`]
}

export const containerOf = (dataDir: string): ContainerRecord | undefined => peekState(dataDir)['container'] as ContainerRecord | undefined

/** Removes the container and the volume. Resolves with false if the engine has no such volume. Throws 'RuntimeUnavailable'. */
export async function removeFromEngine({ engine, name }: ContainerRecord): Promise<boolean> {
  const hasVolume = (await volumesOf(engine)).includes(name)
  await removeContainer(engine, name)
  if (hasVolume) await runEngine(engine, ['volume', 'rm', name])
  return hasVolume
}
