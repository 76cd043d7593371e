/** Operations: the changes that people make to a healthy cluster, as plan steps. operations/ carries them out. */
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import { parseManifests, parseWorkload } from '../operations/parse.js'
import { type PodRef, parseNamespace, parsePodRef } from '../plan/references.js'
import { bothModes, type FaultKind, type FaultTraits, type Parameter } from '../vocabulary.js'
import { type NodeTarget, nodeParameters } from './nodes.js'

export interface WorkloadRef {
  /** `deployment/NAME`, `statefulset/NAME` or `daemonset/NAME`. */
  readonly workload: string
  readonly namespace?: string
}

export type Operation = { readonly timeout?: number } & (
  | { readonly type: 'apply'; readonly manifests: readonly KubeObject[] | string; readonly namespace?: string }
  | ({ readonly type: 'rolling-restart' } & WorkloadRef)
  | ({ readonly type: 'scale'; readonly replicas: number; readonly restore?: boolean } & WorkloadRef)
  | ({ readonly type: 'drain'; readonly hold?: number; readonly force?: boolean; readonly deleteEmptyDirData?: boolean } & NodeTarget)
  | { readonly type: 'command'; readonly command: readonly string[]; readonly pod?: PodRef }
)

export type OperationOf<Type extends Operation['type']> = Extract<Operation, { readonly type: Type }>

export const timeoutMsDefault = 300_000
export const holdMsDefault = 10_000
const dayMs = 86_400_000

const namespace: Parameter = {
  type: 'text',
  about: 'Namespace of the objects (default: `default`)',
  parse: (reader, name) => parseNamespace(reader.text(name), reader.at(name)),
}
const workload: Parameter = {
  type: 'text',
  about: '`deployment/NAME`, `statefulset/NAME` or `daemonset/NAME`',
  required: true,
  parse: parseWorkload,
}

const kind = (about: string, hit: string, parameters: FaultKind['parameters']): Omit<FaultKind, keyof FaultTraits> => ({
  layer: 'operation',
  about,
  hit,
  stages: bothModes,
  within: 'safe',
  lasts: false,
  parameters: {
    ...parameters,
    timeout: { type: 'duration', about: 'The run fails if the operation takes longer', default: timeoutMsDefault, min: 1, max: dayMs },
  },
})

export const operations: Readonly<Record<Operation['type'], FaultKind>> = {
  apply: {
    ...kind('Applies objects on the server side, and waits for the workloads among them to roll out.', 'object created or changed', {
      manifests: {
        type: 'list',
        about: 'Up to 1,000 objects. In a plan file, it can be the path of a file, folder or kustomization, relative to the plan',
        required: true,
        parse: parseManifests,
      },
      namespace,
    }),
    group: 'none',
    kills: 'nothing',
    // Admission would have to see the object's writer, who could otherwise grant themselves a role.
    rights: 'administrator',
  },
  'rolling-restart': {
    ...kind('Replaces the pods as `kubectl rollout restart` does, and waits for the rollout.', 'pod replaced', {
      workload,
      namespace,
    }),
    verb: 'restart the pods of',
    group: 'operations',
    kills: 'nothing',
    rights: ['workload', 'namespace'],
  },
  scale: {
    ...kind('Scales a Deployment or StatefulSet, and waits for its pods.', 'pod added or removed', {
      workload,
      namespace,
      replicas: { type: 'integer', about: 'The new number of pods', required: true, min: 0, max: 10_000 },
      restore: { type: 'boolean', about: 'Scale back to the earlier number afterwards' },
    }),
    group: 'operations',
    kills: 'nothing',
    rights: ['workload', 'namespace', 'replicas', 'restore'],
  },
  drain: {
    ...kind('Drains one node after another as `kubectl drain --ignore-daemonsets` does, and uncordons each again.', 'pod evicted', {
      ...nodeParameters,
      hold: { type: 'duration', about: 'Time for which an empty node stays cordoned', default: holdMsDefault, min: 0, max: dayMs },
      force: { type: 'boolean', about: 'Also evict pods that have no controller' },
      deleteEmptyDirData: { type: 'boolean', about: 'Also evict pods that have an emptyDir volume' },
    }),
    group: 'operations',
    kills: 'pods',
    rights: 'administrator',
  },
  command: {
    ...kind('Runs a program without a shell. It must exit with 0.', 'command completed', {
      command: { type: 'list', about: 'The program and its arguments', required: true },
      pod: { type: 'object', about: 'The pod to run it in, as for a client (default: the host)', parse: parsePodRef },
    }),
    stages: ['threads'],
    verb: 'run',
    group: 'none',
    kills: 'nothing',
    rights: ['command', 'pod'],
  },
}

export const isOperation = (fault: { readonly type: string }): fault is Operation => Object.hasOwn(operations, fault.type)
