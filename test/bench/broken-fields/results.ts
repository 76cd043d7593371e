/** The options of a run, the changes that they select, and the files in which the results are kept. */
import { join } from 'node:path'
import { createRandom } from '../../../src/base/random.js'
import { savedIn } from '../mutation/saved.js'
import type { Application } from './applications.js'
import { type Change, drawChanges } from './changes.js'
import type { Observation } from './live.js'

export interface Options {
  readonly seed: string
  /** The number of changes for each application. */
  readonly count: number
  /** The share of the harmless changes on which `why` and the check are scored. */
  readonly harmlessShare: number
  /** If it is not empty, only these changes or applications run. */
  readonly only: readonly string[]
  readonly isLabelsOnly: boolean
  readonly folder: string
  /** Names the version of Troupe. Labels are shared between versions, and answers are not. */
  readonly build: string
  readonly programFile: string
}

export function resultsOf({ folder, seed, build }: Options) {
  const base = join(folder, `seed-${seed}`)
  return { base, labels: savedIn(join(base, 'labels')), ofBuild: savedIn(join(base, build)) }
}

export function changesOf(application: Application, { seed, count, only }: Options): Change[] {
  const isWhole = only.length === 0 || only.includes(application.name)
  return drawChanges(application, seed, count).filter(({ id }) => isWhole || only.includes(id))
}

export function isScored({ id }: Change, { label }: Observation, { seed, harmlessShare, only }: Options): boolean {
  if (label !== 'harmless') return label === 'failure'
  return only.includes(id) || createRandom(`${seed}/sample/${id}`).float() < harmlessShare
}
