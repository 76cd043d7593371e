/** The options of a test that gets a `cluster` in the simulator. */
import { CodedError } from '../../base/errors.js'
import type { Assessment } from '../../base/obligations.js'
import { checkTypes } from '../../base/platform/check-options.js'
import { isRecord } from '../../base/records.js'
import { anyArray, anyObject, custom, integer, type Schema } from '../../base/schema.js'
import { type ClusterOptions, clusterOptions } from '../../cluster/config/cluster-options.js'
import { schemasOf } from '../../cluster/config/option-table.js'
import type { OwnController } from '../../cluster/sim/own-controller.js'
import { checkControllers } from '../../cluster/sim/own-scenario.js'
import type { RunResult } from '../../cluster/sim/run.js'
import type { Cluster } from '../../cluster/threads/types.js'
import type { Invariant } from '../../faults/verdicts/invariants/invariant.js'

const simulatedOptions = [
  ...(['name', 'kubernetesVersion', 'manifests', 'replicas', 'apiServers', 'raftProfile', 'defaultProvisioner'] as const),
  ...(['nodes', 'nodeNames', 'nodeLabels', 'nodeTaints', 'nodeCapacity', 'disable', 'onLog', 'signal'] as const),
]

/** A test of a cluster. What it returns is the run's `value`. */
export type ClusterTest<Value> = (cluster: Cluster) => Value | Promise<Value>

type SharedOptions = Pick<ClusterOptions, (typeof simulatedOptions)[number]>

/**
 * It also takes these options of createCluster(), with the same defaults: `name`, `kubernetesVersion`, `manifests`, `replicas`,
 * `apiServers`, `raftProfile`, `defaultProvisioner`, `nodes`, `nodeNames`, `nodeLabels`, `nodeTaints`, `nodeCapacity`,
 * `disable`, `onLog` and `signal`.
 */
export interface SimulateClusterOptions extends SharedOptions {
  /** Pods are always simulated. You can name that runtime, so that createCluster() can take the same options. */
  readonly runtime?: 'sim'
  /** The number of runs, each on a new cluster. Default 1. */
  readonly seeds?: number
  /** The seed of the first run. Default '1'. The variable TROUPE_SEED overrides it and `seeds`. */
  readonly seed?: string | number
  /** Your controllers, keyed by actor name. They start with the cluster. */
  readonly controllers?: Readonly<Record<string, OwnController>>
  /** Your invariants, which are checked beside the built-in ones. */
  readonly invariants?: readonly Invariant[]
  /** Injects random faults during this many virtual milliseconds from the start of the test. Default: no random faults. */
  readonly faultsMs?: number
}

export interface ClusterRun<Value> extends RunResult {
  /** What the test returned. */
  readonly value: Value
}

export interface ClusterRuns<Value> extends Assessment {
  /** One for each seed, in order. */
  readonly runs: readonly ClusterRun<Value>[]
}

const positiveInteger = integer(1, Number.POSITIVE_INFINITY, 'a positive integer')
const unsimulated = custom('left out, because the simulator has no sockets, files, threads, add-ons or component flags', () => false)

function schemas(): Record<string, Schema<unknown>> {
  const ofCluster = schemasOf(clusterOptions, 'inCall')
  const isSimulated = (name: string): boolean => name === 'seed' || simulatedOptions.some((one) => one === name)
  return {
    ...Object.fromEntries(Object.entries(ofCluster).map(([name, schema]) => [name, isSimulated(name) ? schema : unsimulated])),
    runtime: custom("'sim' or left out, because the simulator runs no containers", (runtime) => runtime === 'sim'),
    seeds: positiveInteger,
    controllers: anyObject,
    invariants: anyArray,
    faultsMs: positiveInteger,
  }
}

const isInvariant = (value: unknown): boolean =>
  isRecord(value) && typeof value['name'] === 'string' && typeof value['begin'] === 'function'

/** Throws 'InvalidOption'. */
export function checkTest(options: SimulateClusterOptions, test: unknown): void {
  const action = 'simulate a cluster'
  const refuse = (why: string): never => {
    throw new CodedError('InvalidOption', `Cannot ${action}: ${why}`)
  }
  if (typeof test !== 'function') refuse('expected the options, and then a function that takes the cluster')
  checkTypes(options, schemas(), { action })
  checkControllers(options.controllers, refuse)
  if (options.invariants?.every(isInvariant) === false) refuse('each of the invariants must have a `name` and a function `begin`')
}
