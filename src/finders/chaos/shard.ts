/** Builds the part of a shard's result that merge.ts needs to combine the shards. */

import type { SearchPlans } from '../../faults/candidates/candidate.js'
import { namedFaults } from '../../faults/candidates/fault-groups.js'
import type { Plan } from '../../faults/plan/plan.js'
import { without } from '../../faults/verdicts/report/parts.js'
import { hashOf } from './resume.js'
import type { SearchSettings } from './settings.js'
import { inShard } from './tries/rounds.js'
import type { SearchResult } from './tries/run.js'
import { assessSearch } from './tries/verdict.js'
import type { ChaosSearchShard } from './types.js'

interface Searched {
  readonly base: Plan
  readonly settings: SearchSettings
  /** The objects in the manifests. */
  readonly objects: readonly unknown[]
  /** The plans of the first round. Undefined if the search ended before it had them. */
  readonly offered: SearchPlans | undefined
  readonly found: SearchResult
  readonly isFinished: boolean
}

export function shardOf(id: string, { base, settings, objects, offered, found, isFinished }: Searched): ChaosSearchShard {
  const { faults = [], allowPartial = false, namespace, nodes, apiServers, runtime, powerLoss, ephemeral } = settings
  const all = offered?.candidates ?? []
  const own = inShard(all, id)
  const blank = { base, plans: { candidates: [], skipped: [] }, tries: [], contention: [], stopped: undefined, hidden: [], allowPartial }
  const linesWith = (inOtherShards: number): readonly string[] => assessSearch({ ...blank, inOtherShards }).notChecked
  const digest = (...data: unknown[]): string => hashOf(data).slice(0, 16)
  return {
    id,
    isFinished: isFinished && offered !== undefined,
    gaps: found.outcome === 'inconclusive' ? found.reasons : [],
    ofOthers: without(linesWith(all.length - own.length), linesWith(0)),
    digests: {
      'the seed or the plan': digest(base),
      manifests: digest(objects),
      options: digest(faults, allowPartial, namespace, nodes, apiServers, runtime, powerLoss, ephemeral),
    },
    plans: all.map((one) => ({ title: one.title, required: one.required, isOwn: own.includes(one) })),
    namedFaults: namedFaults(faults),
    allowPartial,
  }
}
