/** Records a node's CSI drivers in its CSINode, and their topology and ids on its Node (pkg/volume/csi/nodeinfomanager). */

import { messageOf } from '../../../../base/errors.js'
import type { Context } from '../../../../kernel/context.js'
import type { Node } from '../../../api/types/core-v1.js'
import type { CSINodeDriver } from '../../../api/types/storage-v1.js'
import type { Client } from '../../../client/client.js'
import { csiNodes, nodes } from '../../../client/resources.js'
import type { KubeletConfig } from '../config.js'
import type { ObjectCache } from '../object-cache.js'

export interface NodeParts {
  readonly context: Context
  readonly config: KubeletConfig
  readonly client: Client
  readonly objects: ObjectCache
  node(): Node
}

export interface DriverInfo {
  readonly name: string
  readonly nodeId: string
  /** 0: no limit. */
  maxVolumes: number
  readonly labels: Readonly<Record<string, string>>
}

const idAnnotation = 'csi.volume.kubernetes.io/nodeid'

function entryOf({ name, nodeId, maxVolumes, labels }: DriverInfo): CSINodeDriver {
  const limit = maxVolumes > 0 ? { allocatable: { count: Math.min(maxVolumes, 2 ** 31 - 1) } } : {}
  return { name, nodeID: nodeId, topologyKeys: Object.keys(labels).sort(), ...limit }
}

const identityOf = ({ name, nodeID, topologyKeys }: CSINodeDriver): string => JSON.stringify([name, nodeID, topologyKeys ?? []])

export class NodeInfo {
  readonly #parts: NodeParts
  #published: string | undefined
  #lastError = ''

  constructor(parts: NodeParts) {
    this.#parts = parts
  }

  /** Writes only after a change of the drivers or of the Node's uid, or after a failure. */
  async publish(drivers: readonly DriverInfo[]): Promise<void> {
    const { uid, annotations } = this.#parts.node().metadata
    const wanted = JSON.stringify([uid, drivers])
    if (drivers.length === 0 && !annotations?.[idAnnotation]) this.#published ??= wanted
    if (wanted === this.#published) return
    try {
      this.#published = ''
      await this.#write(drivers)
      this.#published = wanted
    } catch (cause) {
      const error = messageOf(cause)
      if (error !== this.#lastError) this.#parts.context.log.warn('CSI drivers not recorded in the API', { error })
      this.#lastError = error
    }
  }

  async #write(drivers: readonly DriverInfo[]): Promise<void> {
    const { client, config } = this.#parts
    const annotate = (ids: string | null, labels = {}) =>
      client.patch(nodes, config.node, 'merge', { metadata: { labels, annotations: { [idAnnotation]: ids } } })
    const setEntries = (entries: CSINodeDriver[]) => client.patch(csiNodes, config.node, 'merge', { spec: { drivers: entries } })
    // The annotation is set first and removed last, so that a restarted kubelet knows when there may be entries to remove.
    const ids = JSON.stringify(Object.fromEntries(drivers.map(({ name, nodeId }) => [name, nodeId])))
    if (drivers.length > 0) await annotate(ids, Object.assign({}, ...drivers.map(({ labels }) => labels)))
    const wanted = drivers.map(entryOf)
    const current = (await client.get(csiNodes, config.node)).spec.drivers ?? []
    // Only an entry's limit can change in place. For any other change, it is removed and added again.
    const kept = current.filter((entry) => wanted.map(identityOf).includes(identityOf(entry)))
    if (kept.length < current.length) await setEntries(kept)
    if (wanted.length > 0) await setEntries(wanted)
    if (drivers.length === 0) await annotate(null)
  }
}
