/** The file of `troupe chaos search --resume`, which lets a later command continue a search. */
import { createHash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { CodedError, messageOf } from '../../base/errors.js'
import { writeAtomically } from '../../base/machine/atomic-write.js'
import { isRecord } from '../../base/records.js'
import { troupeVersion } from '../../base/version.js'
import type { Plan } from '../../faults/plan/plan.js'
import type { SearchSettings } from './settings.js'
import type { SearchProgress } from './tries/run.js'
import { isSimulatedRuns } from './tries/simulation.js'

export interface SavedSearch extends SearchProgress {
  /** The version of this format. */
  readonly troupeChaosSearch: 1
  readonly troupeVersion: string
  readonly seed: string
  /** A hash of the other settings that must match for the search to continue. */
  readonly settings: string
}

export const hashOf = (data: readonly unknown[]): string =>
  createHash('sha256')
    .update(JSON.stringify(data, (_, value) => (typeof value === 'bigint' ? String(value) : value)))
    .digest('hex')

const cannotResume = (file: string, problem: string): CodedError => new CodedError('InvalidOption', `Cannot resume "${file}": ${problem}`)

/**
 * Resolves with undefined if the file does not exist. Throws code 'InvalidOption' if the file is unreadable or is not a saved search, so
 * that an unrelated file is never overwritten.
 */
export async function readSavedSearch(file: string): Promise<SavedSearch | undefined> {
  let saved: unknown
  try {
    saved = JSON.parse(await readFile(file, 'utf8'))
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw cannotResume(file, messageOf(error))
  }
  const isSearch = isRecord(saved) && saved['troupeChaosSearch'] === 1 && typeof saved['seed'] === 'string'
  const { tries, contention, hidden, unexplained, simulation } = Object(saved) as SavedSearch
  const hasLists = Array.isArray(unexplained) && [tries, contention, hidden].every((list) => Array.isArray(list) && list.every(isRecord))
  if (!isSearch || !hasLists || (simulation !== undefined && !isSimulatedRuns(simulation)))
    throw cannotResume(file, 'it is not a file that --resume has written')
  return saved as SavedSearch
}

/**
 * Checks that `saved` belongs to the same search, and writes the file at once, so that an unwritable path fails before the first try.
 * Resolves with a function that saves later progress. `objects` are the objects in the manifests.
 */
export async function keepSearch(
  file: string,
  saved: SavedSearch | undefined,
  { base, options, objects }: { readonly base: Plan; readonly options: SearchSettings; readonly objects: readonly unknown[] },
): Promise<(progress: SearchProgress) => Promise<void>> {
  const { faults, shard, namespace, nodes, apiServers, runtime, powerLoss, ephemeral } = options
  const decisive = [base, objects, faults, shard, namespace, nodes, apiServers, runtime, powerLoss, ephemeral]
  const head = { troupeChaosSearch: 1, troupeVersion, seed: base.seed, settings: hashOf(decisive) }
  const startOver = 'Delete the file to start again'
  if (saved && saved.troupeVersion !== troupeVersion)
    throw cannotResume(file, `Troupe ${saved.troupeVersion} wrote it, and a seed gives other plans in ${troupeVersion}. ${startOver}`)
  if (saved && saved.settings !== head.settings)
    throw cannotResume(file, `its search had another seed, plan, shard, choice of faults, cluster or application. ${startOver}`)
  const save = ({ tries, contention, hidden, unexplained, simulation }: SearchProgress): Promise<void> =>
    writeAtomically(file, `${JSON.stringify({ ...head, tries, contention, hidden, unexplained, simulation })}\n`).catch(
      (error: unknown) => {
        throw new CodedError('FileUnusable', `Cannot write the search to "${file}": ${messageOf(error)}`)
      },
    )
  await save(saved ?? { tries: [], contention: [], hidden: [], unexplained: [] })
  return save
}
