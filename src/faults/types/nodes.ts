/** Faults of whole nodes. nodes/inject.ts applies them. */
import type { Sample } from '../pods/selector.js'
import { bothModes, type FaultKind } from '../vocabulary.js'
import { sampleParameters } from './pods.js'

/** A node must match both `nodes` and `zones`. */
export interface NodeTarget extends Sample {
  readonly nodes: readonly string[]
  readonly zones?: readonly string[]
}

export type NodeFault = NodeTarget &
  ({ readonly type: 'node-stop' } | { readonly type: 'power-loss' } | { readonly type: 'node-partition' })

export const stopsNode = (type: string): boolean => type === 'node-stop' || type === 'power-loss'

export const nodeParameters: FaultKind['parameters'] = {
  nodes: {
    type: 'list',
    about: 'Node names; `*` is a wildcard. With `zones`, it is optional and defaults to `*`',
    required: true,
    parse: (reader, name) => reader.texts(name, reader.has('zones') ? ['*'] : undefined),
  },
  zones: { type: 'list', about: 'Values of the node label `topology.kubernetes.io/zone` (default: any)' },
  ...sampleParameters,
}

const common: Omit<FaultKind, 'about' | 'hit' | 'kills'> = {
  group: 'default',
  rights: 'administrator',
  layer: 'node',
  stages: bothModes,
  within: 'safe',
  lasts: true,
  parameters: nodeParameters,
}

export const nodeFaults: Readonly<Record<NodeFault['type'], FaultKind>> = {
  'node-stop': {
    ...common,
    about:
      'Stops the node, which ends its containers and actors and empties its memory. Unsynced data is kept. It starts again when healed.',
    verb: 'stop',
    kills: 'containers',
    hit: 'running node stopped',
    notChecked: 'loss of unsynced data: node-stop keeps everything written to disk, synced or not. Use power-loss to test that',
  },
  'power-loss': {
    ...common,
    about:
      'Like node-stop, but the claims of a StorageClass with the parameter `powerLoss: "true"` also lose their unsynced data. Needs the oci runtime as root.',
    verb: 'cut the power of',
    kills: 'containers',
    hit: 'volume of a powerLoss StorageClass cut',
    stages: ['threads'],
    notChecked: 'loss of unsynced data on other volumes: power-loss acts only on claims of a StorageClass with powerLoss: "true"',
  },
  'node-partition': {
    ...common,
    about: 'Cuts the node off from the API servers. Its containers keep running. An idle node sends a message only every 10 seconds.',
    verb: 'disconnect the API server from',
    kills: 'nothing',
    hit: 'message blocked',
  },
}
