/** The flags of `troupe chaos run`, and the combinations that it refuses. */

import { existsSync } from 'node:fs'
import { CodedError } from '../../base/errors.js'
import { isShard, shardFormat } from '../../faults/verdicts/search/shard.js'
import { whyNoPowerLoss } from '../../finders/chaos/deploy.js'
import { mayHaveJobs, runtimeOf, type SearchSettings, searchesActors } from '../../finders/chaos/settings.js'

export interface RunOptions extends SearchSettings {
  readonly name: string
  readonly report?: string | undefined
  readonly junit?: string | undefined
  readonly histories?: string
  readonly json?: boolean
  readonly seed?: string
  readonly duration?: number
  readonly random?: boolean
  readonly deleteData?: boolean
  readonly dryRun?: boolean
  readonly savePlan?: string | undefined
  readonly shrink?: boolean
  readonly shrinkRuns?: number
}

export function checkFlags(options: RunOptions, path: string | undefined): void {
  const { random, budget, jobs, faults = [], allowPartial, namespace, dryRun, shard, resume, seed } = options
  const { ephemeral, deleteData, manifests = [], runtime, powerLoss, clientNode } = options
  const obstacle = powerLoss && whyNoPowerLoss(runtimeOf(options))
  const needsWorkload = random && searchesActors(options) !== 'only'
  // A saved search continues only with the flags that it began with.
  const continuesSearch = resume !== undefined && existsSync(resume)
  const mistakes: [unknown, string][] = [
    [!random && !path, 'give a plan file, or use --random'],
    [options.shrink === false && options.shrinkRuns, '--no-shrink cannot be combined with --shrink-runs'],
    [budget === 0, '--budget must be greater than 0'],
    [budget && !random, '--budget needs --random'],
    [!budget && (faults.length > 0 || allowPartial || deleteData), '--faults, --allow-partial and --delete-data need --budget'],
    [(shard ?? resume) !== undefined && !budget, '--shard and --resume need --budget'],
    [shard !== undefined && !isShard(shard), `--shard must be ${shardFormat}`],
    [shard && seed === undefined, '--shard needs --seed, so that all shards divide the same plans'],
    [resume !== undefined && dryRun, '--resume cannot be combined with --dry-run'],
    [jobs !== undefined && jobs < 1, '--jobs must be at least 1'],
    [jobs && !budget, '--jobs needs --budget'],
    [
      jobs && jobs > 1 && !mayHaveJobs(options),
      `--jobs above 1 needs ${ephemeral ? '' : '--ephemeral and '}--manifests, and no faults of actors`,
    ],
    [deleteData && manifests.length === 0, '--delete-data needs --manifests, which lists what to delete and to create again'],
    [!ephemeral && (powerLoss !== undefined || clientNode), '--power-loss and --client-node need --ephemeral'],
    [obstacle, `--power-loss ${obstacle}`],
    [random && !budget && !namespace, '--random needs --namespace'],
    [!random && (namespace || dryRun), '--namespace and --dry-run need --random'],
    [!ephemeral && ((manifests.length > 0 && !deleteData) || runtime), '--manifests and --runtime need --ephemeral'],
    [
      namespace && searchesActors(options) === 'only' && !continuesSearch,
      '--namespace has no effect on faults of actors, which affect the whole cluster. Remove it',
    ],
    [!ephemeral && options.apiServers !== undefined, '--api-servers needs --ephemeral'],
    [
      (needsWorkload || namespace) && ephemeral && manifests.length === 0,
      'these faults need --manifests, because a temporary cluster has no workloads',
    ],
  ]
  const [, mistake] = mistakes.find(([applies]) => applies) ?? []
  if (mistake) throw new CodedError('InvalidOption', `Cannot run a plan: ${mistake}`)
}
