/** A case is named `SEED/SAMPLE/NUMBER`. Its name seeds all its choices, so it replays alone. */
import type { Sample } from './samples.js'

export interface Case {
  readonly name: string
  readonly sample: Sample
}

/** Returns `count` cases for each sample. */
export const casesOf = (samples: readonly Sample[], seed: string, count: number): Case[] =>
  Array.from({ length: count }, (_, i) => samples.map((sample) => ({ name: `${seed}/${sample.title}/${i}`, sample }))).flat()

export function caseNamed(samples: readonly Sample[], name: string): Case {
  const sample = samples.find(({ title }) => title === /\/([^/]+)\/\d+$/.exec(name)?.[1])
  if (!sample) throw new Error(`"${name}" is not SEED/SAMPLE/NUMBER with a sample from samples.yaml`)
  return { name, sample }
}

/** Like Promise.all() of a map, with at most `width` calls running. */
export async function mapConcurrently<T, R>(items: readonly T[], width: number, run: (item: T) => Promise<R>): Promise<R[]> {
  const results: R[] = []
  const pending = items.entries()
  const work = async (): Promise<void> => {
    for (const [i, item] of pending) results[i] = await run(item)
  }
  await Promise.all(Array.from({ length: width }, work))
  return results
}
