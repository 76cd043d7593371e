/**
 * The liveness check MajorityServes, after TigerBeetle's: a minority of the replicas stays broken, and clients must be served anyway. A
 * check that heals the faults first cannot find a client that waits for the broken replica.
 */
import { sleep } from '../../../../base/clock.js'
import { CodedError, messageOf } from '../../../../base/errors.js'
import type { ScenarioContext } from '../../scenario-context.js'
import type { Minority } from './minority.js'

/** Steps by name, which run in order. */
export type Round = Readonly<Record<string, () => Promise<unknown>>>

/** The time for elections and failovers. One client may meet two broken replicas in a row, and wait 10 s for each. */
const failoverMs = 30_000
/** A slower step does not count as service. */
const stepMsMax = 3_000
/** One good round proves little, because it may precede the fault's effect. */
const goodRoundsMin = 4
const pauseMs = 250

/** Repeats the round until it succeeds several times in a row. Rejects with code 'Violated'. */
export async function mustServe(sim: ScenarioContext, minority: Minority, round: Round): Promise<void> {
  const { clock } = sim.context
  const deadline = clock.monotonic() + failoverMs
  for (let good = 0; good < goodRoundsMin; await sleep(clock, pauseMs)) {
    const problem = await problemOf(sim, round, deadline)
    good = problem ? 0 : good + 1
    if (problem && clock.monotonic() >= deadline) throw notServed(minority, problem)
  }
}

async function problemOf({ context: { clock } }: ScenarioContext, round: Round, deadline: number): Promise<string | undefined> {
  for (const [name, step] of Object.entries(round)) {
    const began = clock.monotonic()
    const failure = await new Promise<string | undefined>((resolve) => {
      const timer = clock.after(Math.max(stepMsMax, deadline - began), () => resolve('hangs'))
      void step()
        .then(
          () => resolve(undefined),
          (error: unknown) => resolve(`fails: ${messageOf(error)}`),
        )
        .then(() => timer.cancel())
    })
    const tookMs = Math.round(clock.monotonic() - began)
    if (failure || tookMs > stepMsMax) return `${name} ${failure ?? `takes ${tookMs} ms`}`
  }
  return undefined
}

export function notServed({ broken }: Minority, problem: string): CodedError {
  const faults = broken.map(({ name, breakage }) => `${name} ${breakage}`).join(' and ')
  return new CodedError('Violated', `MajorityServes: while ${faults || 'no replica is broken'}, ${problem}`, {
    details: { symptom: 'MajorityServes' },
  })
}

/** Reads a watch up to the first matching item, and leaves it open. */
export async function readUntil<T>(items: AsyncIterator<T>, matches: (item: T) => boolean): Promise<void> {
  for (let next = await items.next(); !next.done; next = await items.next()) if (matches(next.value)) return
  throw new CodedError('Violated', 'the watch has ended')
}
