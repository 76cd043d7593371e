/**
 * Removes the compare-and-swaps (cas) with an unknown outcome that no valid order needs. Such an operation never returns, so the search
 * would try it again before each later one, and take quadratic time.
 *
 * For example, a client counts with `cas [7, 8]`, gets no response, and retries with success. If 7 was written only once, only one of the
 * two attempts can have replaced it, so the first is redundant.
 */
import { grouped, tally } from '../../../base/lists.js'
import type { ClientOperation } from './history-reader.js'
import { isCas, valueAfter, valueBefore } from './signatures.js'
import { isOk } from './streams.js'

/** `all` has the operations on one register, in call order. */
export function withoutRedundantCas(all: readonly ClientOperation[]): ClientOperation[] {
  const initialValue = null
  const timesWritten = tally([initialValue, ...all.filter(({ input }) => input.f !== 'read').map(valueAfter)])
  const firstSeen = firstSightings(all)
  const redundant = new Set<ClientOperation>()
  for (const attempts of grouped(all.filter(isCas), ({ input }) => JSON.stringify(input.value)).values()) {
    // If no attempt succeeded, the earliest one is kept, because it can take effect whenever a later one can.
    const winner = attempts.find(isOk) ?? (attempts[0] as ClientOperation)
    const from = valueBefore(winner)
    const to = valueAfter(winner)
    const changesNothing = from === to
    const canHappenOnlyOnce = timesWritten.get(from) === 1
    // If the new value was seen before the winner was called, another attempt may have taken effect, and a counterexample should show both.
    const wasSeenBeforeWinner = (firstSeen.get(to) ?? Number.POSITIVE_INFINITY) < winner.call
    for (const attempt of attempts.filter((one) => !isOk(one))) {
      const hasLost = attempt !== winner && canHappenOnlyOnce && !wasSeenBeforeWinner
      if (!changesNothing && !hasLost) continue
      redundant.add(attempt)
      timesWritten.set(to, (timesWritten.get(to) as number) - 1)
    }
  }
  return all.filter((one) => !redundant.has(one))
}

/** Returns, for each value, the first line in which a successful read or cas showed that the register held the value. */
function firstSightings(all: readonly ClientOperation[]): Map<unknown, number> {
  const lines = new Map<unknown, number>()
  for (const operation of all.filter(isOk)) {
    const value = valueBefore(operation)
    const line = operation.return as number
    lines.set(value, Math.min(line, lines.get(value) ?? line))
  }
  return lines
}
