/** Checks the options of searchChaos(), and runs the search. */
import { CodedError, codeOf } from '../../base/errors.js'
import { checkCall, type OptionSchemas } from '../../base/platform/check-options.js'
import { anyObject, boolean, custom, list, number, oneOf, string, where } from '../../base/schema.js'
import { shrinkLive } from '../../faults/live-shrink.js'
import { parseWrittenPlan } from '../../faults/plan/parse-plan.js'
import { withSearch } from './search.js'
import { emptyPlan, newSeed, searchesActors, shrinkRunsDefault, withDefaultBudget, withTryDurations } from './settings.js'
import type { ChaosSearchOptions, ChaosSearchResult } from './types.js'

const schemas: OptionSchemas<ChaosSearchOptions> = {
  manifests: list(string),
  plan: anyObject,
  budgetMs: where(number, 'greater than 0', (ms) => ms > 0),
  seed: string,
  faults: list(string),
  runtime: oneOf('oci', 'process', 'sim'),
  nodes: number,
  allowPartial: boolean,
  shrink: boolean,
  onProgress: custom('a function', (value) => typeof value === 'function'),
  signal: custom('an AbortSignal', (value) => typeof Object(value).aborted === 'boolean'),
}

const invalid = (option: string, problem: string): CodedError =>
  new CodedError('InvalidOption', `Cannot call searchChaos(): ${option} ${problem}`, { details: { option } })

export async function runLibrarySearch(options: ChaosSearchOptions): Promise<ChaosSearchResult> {
  checkCall('searchChaos()', options, schemas)
  const { plan, manifests, faults, runtime, nodes, allowPartial, budgetMs, onProgress } = options
  const signal = options.signal ?? new AbortController().signal
  const settings = withDefaultBudget({
    ...{ ephemeral: true, manifests: manifests ?? [], faults: faults ?? [] },
    ...(budgetMs && { budget: budgetMs }),
    ...(runtime && { runtime }),
    ...(typeof nodes === 'number' && { nodes }),
    ...(allowPartial && { allowPartial }),
  })
  if (settings.manifests.length === 0 && searchesActors(settings) !== 'only')
    throw invalid('manifests', 'is needed for these faults, because a temporary cluster has no workloads')
  const seed = options.seed ?? plan?.seed ?? newSeed()
  const given = plan ? parseWrittenPlan({ ...plan, seed }) : emptyPlan(seed)
  if (given.steps.length > 0) throw invalid('plan', 'must have no steps, because the search generates them')
  try {
    signal.throwIfAborted()
    const request = { settings, ...withTryDurations(given, plan !== undefined), signal, onProgress: onProgress ?? (() => {}) }
    const result = await withSearch(request, async ({ run, cluster, limits, shrinkSimulated }) => {
      const { found } = await run()
      if (found.outcome !== 'failed' || options.shrink === false) return found
      const simulated = await shrinkSimulated()
      if (simulated) return { ...found, shrunk: simulated.shrunk }
      if (!found.run?.plan.steps.length) return found
      const shrunk = await shrinkLive(found.run, {
        ...{ ...limits, isFresh: true, runsMax: shrinkRunsDefault, symptom: found.tries.at(-1)?.symptom },
        run: (smaller) => cluster.run(smaller, { mayIdle: true, onEvent() {} }),
      })
      return { ...found, shrunk }
    })
    if (!signal.aborted) return result
    throw new CodedError('Aborted', 'The search was aborted', { cause: signal.reason, details: { result } })
  } catch (error) {
    if (!signal.aborted || codeOf(error) === 'Aborted') throw error
    throw new CodedError('Aborted', 'The search was aborted', { cause: signal.reason })
  }
}
