/** Places in the operator's sequence of requests: which ones all fault-free runs reach, and when a run has reached one. */

import type { Hidden } from '../../../faults/verdicts/hidden.js'
import type { Exchange, Recording, Write } from '../recording.js'
import type { ClientRequest } from '../requests.js'
import type { Point, RequestPosition } from '../types.js'
import { isAtLeast, isText, type Learned, type RunControl } from './fault.js'

export const placeFields = {
  change: isAtLeast(0),
  request: isText,
  object: (value: unknown = ''): boolean => isText(value),
  occurrence: isAtLeast(1),
}

export function selects(place: Omit<RequestPosition, 'occurrence'>, { change, request }: Exchange): boolean {
  return place.change === change && place.request === request.label && (place.object ?? request.object) === request.object
}

export type RequestPoint = Extract<Point, RequestPosition>

/** The request of a fault-free run at which the point would act. */
export function exchangeAt(point: RequestPoint, { requests, writes }: Recording): Exchange | undefined {
  if (point.service) return undefined
  const counted: readonly Exchange[] = point.fault === 'api-error' ? requests : writes
  return counted.filter((exchange) => selects(point, exchange))[point.occurrence - 1]
}

/** Undefined if that request changed nothing. */
export function writeAt(point: RequestPoint, run: Recording): Write | undefined {
  const exchange = exchangeAt(point, run)
  return run.writes.find(({ request }) => request === exchange?.request)
}

export interface Placed<E extends Exchange> {
  readonly place: RequestPosition
  /** From the first run. */
  readonly exchange: E
  /** Such as '"create secrets default/a" (change 1)'. */
  readonly text: string
  /** The text of the same request during another change. */
  textDuring(change: number): string
}

export const describeTime = (change: number): string => (change === 0 ? 'at start' : `change ${change}`)

/** Leaves out what only some runs did. `object` is the name to show. */
export function commonPlaces<E extends Exchange>(
  runs: Learned['runs'],
  listOf: (run: Recording) => readonly E[],
  objectOf: (exchange: E) => string,
  hidden: Hidden,
): Placed<E>[] {
  const lists = runs.map(listOf)
  const names = lists.map((list) => new Set(list.map(({ request }) => request.object)))
  const seen: E[] = []
  return listOf(runs[0]).flatMap((exchange) => {
    const { change, request } = exchange
    const isStable = request.object && names.every((some) => some.has(request.object))
    const selector = { change, request: request.label, ...(isStable ? { object: request.object } : {}) }
    const countIn = (some: readonly E[]): number => some.filter((one) => selects(selector, one)).length
    seen.push(exchange)
    const occurrence = countIn(seen)
    if (lists.some((list) => countIn(list) < occurrence)) {
      hidden.add('unsteady-request', `${request.label} (${describeTime(change)})`)
      return []
    }
    const object = objectOf(exchange)
    const isAmbiguous = occurrence > 1 && (isStable || !object)
    const textDuring = (during: number): string =>
      `"${`${request.label} ${object}`.trim()}" (${describeTime(during)}${isAmbiguous ? `, occurrence ${occurrence}` : ''})`
    return [{ place: { ...selector, occurrence }, exchange, text: textDuring(change), textDuring }]
  })
}

export const commonWrites = ({ runs, testbed: { hidden } }: Pick<Learned, 'runs' | 'testbed'>): Placed<Write>[] =>
  commonPlaces(
    runs,
    ({ writes }) => writes,
    ({ object }) => object,
    hidden,
  )

/** Hooks that call `reached` once, before the write at this place is sent. */
export function beforeWriteAt(
  place: RequestPosition,
  run: RunControl,
  reached: (request: ClientRequest) => Promise<void>,
): { beforeWrite(request: ClientRequest): Promise<void>; afterWrite(request: ClientRequest): Promise<void> } {
  const inFlight = new Set<ClientRequest>()
  let isReached = false
  return {
    async beforeWrite(request) {
      if (isReached || !selects(place, { change: run.changes.length, request })) return
      if (run.writes.filter((write) => selects(place, write)).length + inFlight.add(request).size < place.occurrence) return
      isReached = true
      await reached(request)
    },
    afterWrite: async (request) => void inFlight.delete(request),
  }
}
