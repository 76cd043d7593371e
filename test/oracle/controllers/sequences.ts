/** Generates the sequences of a seed, and compares them. A sequence is named `SEED/FAMILY/NUMBER`, and its name seeds all its choices. */
import { createRandom } from '../../../src/base/random.js'
import { shrink } from '../../../src/base/shrink.js'
import type { Score } from '../compare.js'
import { mapConcurrently } from '../seeded/cases.js'
import { families } from './families/index.js'
import { loadedAt, type Plane } from './plane.js'
import { type Failure, play } from './play.js'
import type { Family, Step } from './steps.js'

export interface Sequence {
  readonly name: string
  readonly family: Family
  readonly steps: readonly Step[]
}

export interface CompareOptions {
  /** Report the first difference of each sequence as it is, without replaying or shrinking it. */
  readonly isQuick?: boolean
  onResult?(name: string, text: string | undefined): void
}

const furtherSteps = 7
const sequencesAtOnce = 25
const replays = 3
const shrunkMax = 5
const shrinkTrialsMax = 8
const linesMax = 8

/** Returns the names of `count` sequences, for which the families take turns. */
export function namesOf(seed: string, count: number): string[] {
  const titles = Object.keys(families)
  return Array.from({ length: count }, (_, i) => `${seed}/${titles[i % titles.length]}/${Math.floor(i / titles.length)}`)
}

export const sequenceNamed = (name: string): Sequence => sequenceAt(name, loadedAt)

/** `epochMs` is that of the plane on which it will run. */
export function sequenceAt(name: string, epochMs: number): Sequence {
  const title = /\/([^/]+)\/\d+$/.exec(name)?.[1] ?? ''
  if (!Object.hasOwn(families, title))
    throw new Error(`"${name}" is not SEED/FAMILY/NUMBER with one of ${Object.keys(families).join(', ')}`)
  const random = createRandom(`controllers ${name}`)
  const { first, next, last = [] } = families[title].generate(random, epochMs)
  return { name, family: families[title], steps: [...first, ...Array.from({ length: furtherSteps }, () => random.pick(next)()), ...last] }
}

function textOf({ steps, differences }: Failure, note = ''): string {
  const told = steps.map(({ text, kubeletActions: n }, i) => `${i + 1}. ${text}${n === undefined ? '' : ` (then ${n} kubelet actions)`}`)
  const more = differences.length > linesMax ? `and ${differences.length - linesMax} more` : ''
  return [...told, ...differences.slice(0, linesMax).map(({ text }) => text), more, note].filter(Boolean).join('\n')
}

/** Whether two of several runs on the reference differ in one of the places of this failure. */
async function variesByItself(reference: Plane, family: Family, { steps, differences }: Failure): Promise<boolean> {
  const runs = await Promise.all(Array.from({ length: replays }, () => play([reference, reference], family, steps)))
  return runs.some((run) => run?.differences.some(({ path }) => differences.some((one) => one.path === path)))
}

/** A difference counts even if it is rare, unless upstream also varies there and a replay of the whole sequence agrees. */
export async function compareControllers(
  planes: readonly Plane[],
  sequences: readonly Sequence[],
  options: CompareOptions = {},
): Promise<Score> {
  const replayed: string[] = []
  let shrunk = 0
  async function differenceOf({ name, family, steps }: Sequence): Promise<string | undefined> {
    let failure = await play(planes, family, steps)
    if (!failure || options.isQuick) return failure && textOf(failure)
    for (let i = 0; await variesByItself(planes[0], family, failure); i++) {
      if (i === replays) return textOf(failure, `upstream varies here too, but none of ${replays} replays agreed`)
      failure = await play(planes, family, steps)
      if (!failure) return void replayed.push(name)
    }
    if (shrunk++ >= shrunkMax) return textOf(failure)
    const [{ path }] = failure.differences
    async function stillFails(some: readonly Step[]): Promise<boolean> {
      const found = await play(planes, family, some)
      const isSame = found?.differences.some((one) => one.path === path) === true
      if (isSame) failure = found
      return isSame
    }
    await shrink(failure.steps, stillFails, { trialsMax: shrinkTrialsMax })
    return textOf(failure)
  }
  const different: Score['different'] = []
  for (const isLast of [false, true]) {
    const due = sequences.filter(({ family }) => Boolean(family.runsLast) === isLast)
    const found = await mapConcurrently(due, sequencesAtOnce, async (sequence) => {
      const text = await differenceOf(sequence)
      options.onResult?.(sequence.name, text)
      return text ? [{ name: sequence.name, text }] : []
    })
    different.push(...found.flat())
  }
  return { compared: sequences.length, different, replayed }
}
