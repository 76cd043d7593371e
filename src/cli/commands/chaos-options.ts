/** The flags of `troupe chaos run` and `troupe chaos search`, and the combinations that they refuse. */

import { existsSync } from 'node:fs'
import { CodedError } from '../../base/errors.js'
import { isShard, shardFormat } from '../../faults/verdicts/search/shard.js'
import { whyNoPowerLoss } from '../../finders/chaos/deploy.js'
import { runtimeOf, type SearchSettings, searchesActors } from '../../finders/chaos/settings.js'

export interface RunOptions extends SearchSettings {
  /** The running cluster. A search of temporary clusters has none. */
  readonly name?: string
  readonly report?: string | undefined
  readonly junit?: string | undefined
  readonly histories?: string
  readonly json?: boolean
  readonly verbose?: boolean
  readonly seed?: string
  readonly duration?: number
  readonly random?: boolean
  readonly deleteData?: boolean
  readonly dryRun?: boolean
  readonly savePlan?: string | undefined
  readonly shrink?: boolean
  readonly shrinkRuns?: number
}

/** Whether a mistake was made, and its description. */
type Mistake = readonly [applies: unknown, message: string]

/** Throws 'InvalidOption' for the first mistake that applies. */
function refuse(action: string, mistakes: readonly Mistake[]): void {
  const [, message] = mistakes.find(([applies]) => applies) ?? []
  if (message) throw new CodedError('InvalidOption', `Cannot ${action}: ${message}`)
}

function sharedMistakes(options: RunOptions): Mistake[] {
  const obstacle = options.powerLoss && whyNoPowerLoss(runtimeOf(options))
  return [
    [options.shrink === false && options.shrinkRuns, '--no-shrink cannot be combined with --shrink-runs'],
    [obstacle, `--power-loss ${obstacle}`],
  ]
}

const noWorkloads = 'these faults need --manifests, because a temporary cluster has no workloads'

export function checkRunFlags(options: RunOptions, path: string | undefined): void {
  const { random, namespace, dryRun, ephemeral, manifests } = options
  refuse('run a plan', [
    [!random && !path, `give a plan file${manifests ? ' before --manifests' : ''}, or use --random`],
    ...sharedMistakes(options),
    [random && !namespace, '--random needs --namespace'],
    [!random && (namespace || dryRun), '--namespace and --dry-run need --random'],
    [random && ephemeral && !manifests, noWorkloads],
  ])
}

export function checkSearchFlags(options: RunOptions): void {
  const { budget, jobs, namespace, shard, resume, seed, ephemeral, deleteData, manifests, startTimeout } = options
  const hasOnlyActorFaults = searchesActors(options) === 'only'
  // A saved search continues only with the flags that it began with.
  const continuesSearch = resume !== undefined && existsSync(resume)
  refuse('search', [
    ...sharedMistakes(options),
    [budget === 0, '--budget must be greater than 0'],
    [shard !== undefined && !isShard(shard), `--shard must be ${shardFormat}`],
    [shard && seed === undefined, '--shard needs --seed, so that all shards divide the same plans'],
    [jobs !== undefined && jobs < 1, '--jobs must be at least 1'],
    [jobs && jobs > 1 && !ephemeral, '--jobs above 1 needs temporary clusters. Remove --name'],
    [deleteData && ephemeral, '--delete-data needs --name. Without it, each try already starts from empty data'],
    [deleteData && !manifests, '--delete-data needs --manifests, which lists what to delete and to create again'],
    [
      !ephemeral && !deleteData && (manifests || startTimeout !== undefined),
      '--manifests and --start-timeout need --delete-data on a running cluster',
    ],
    [
      namespace && hasOnlyActorFaults && !continuesSearch,
      '--namespace has no effect on faults of actors, which affect the whole cluster. Remove it',
    ],
    [(!hasOnlyActorFaults || namespace) && ephemeral && !manifests, noWorkloads],
  ])
}
