/** Gives nodes the labels and taints of the options. An administrator does it, because a kubelet may not set a label such as a role. */

import { CodedError, messageOf } from '../../../base/errors.js'
import type { Node, Taint } from '../../../kubernetes/api/types/core-v1.js'
import { nodes } from '../../../kubernetes/client/resources.js'
import { isConflict, isNotFound } from '../../../kubernetes/client/status-error.js'
import type { NodeConfig } from '../../config/node-config.js'
import type { Connection } from './connection.js'
import type { ClusterParts } from './parts.js'

type Configs = Readonly<Record<string, NodeConfig>>

const none: NodeConfig = { labels: {}, taints: [] }

/** Also removes what an earlier start of the data directory set and this one does not. Throws 'InvalidOption'. */
export async function configureNodes(
  { settings, options, dataDir }: ClusterParts,
  { client }: Connection,
  signal: AbortSignal,
): Promise<void> {
  const { nodeConfigs = {}, components } = settings
  const earlier = ((options.dataDir && (await dataDir.readState())['nodeConfigs']) || {}) as Configs
  const names = Object.keys({ ...earlier, ...nodeConfigs })
  async function update(name: string, dryRun: boolean): Promise<void> {
    try {
      const node = await client.get(nodes, name, { signal })
      const changed = configured(node, earlier[name] ?? none, nodeConfigs[name] ?? none, components?.kubelet.labels)
      await client.update(nodes, changed, { signal, dryRun })
    } catch (cause) {
      if (isConflict(cause)) return update(name, dryRun)
      if (isNotFound(cause) && !(name in nodeConfigs)) return
      throw new CodedError('InvalidOption', `${name}: ${messageOf(cause)}`, { cause })
    }
  }
  // An invalid label on one node must change no other.
  for (const dryRun of [true, false]) for (const name of names) await update(name, dryRun)
  if (options.dataDir && names.length > 0) await dataDir.writeState({ ...(await dataDir.readState()), nodeConfigs })
}

function configured(node: Node, before: NodeConfig, now: NodeConfig, common: NodeConfig['labels'] = {}): Node {
  const labels = Object.entries(node.metadata.labels ?? {}).filter(([key, value]) => before.labels[key] !== value || common[key] === value)
  const isReplaced = ({ key, effect }: Taint): boolean =>
    [...before.taints, ...now.taints].some((one) => one.key === key && one.effect === effect)
  return {
    ...node,
    metadata: { ...node.metadata, labels: { ...Object.fromEntries(labels), ...now.labels } },
    spec: { ...node.spec, taints: [...(node.spec?.taints ?? []).filter((taint) => !isReplaced(taint)), ...now.taints] },
  }
}
