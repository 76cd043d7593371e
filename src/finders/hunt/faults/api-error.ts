/** One kind of request fails for a moment. A single error would often be hidden by the next event, which repeats the request anyway. */
import { internalError, serviceUnavailable, tooManyRequests } from '../../../kubernetes/api/meta/status.js'
import type { ApiFrame } from '../../../kubernetes/apiserver/protocol.js'
import { isLeaderLock } from '../fields.js'
import { concerns, type StoredEvent } from '../observer.js'
import type { Exchange } from '../recording.js'
import type { ClientRequest } from '../requests.js'
import { untilIdle } from '../testbed.js'
import { type ErrorPoint, errorCodes } from '../types.js'
import type { Candidate, Fault, Injector, Learned, RunControl } from './fault.js'
import { housekeepingOf, isOfInformer } from './housekeeping.js'
import { commonPlaces, type Placed, placeFields, selects } from './places.js'

/** controller-runtime's back-off after this many errors is 640 ms. */
export const errorsMax = 8

export const apiError: Fault<ErrorPoint> = {
  fields: { ...placeFields, code: (value) => errorCodes.some((code) => code === value) },
  effect: "errors returned to the operator's code",
  points,
  inject,
}

/** The first place of each kind of request gets every status code. The others take turns. */
function points(learned: Learned): Candidate<ErrorPoint>[] {
  const { runs, testbed } = learned
  const written = new Map(runs[0].writes.map(({ request, object }) => [request, object]))
  const all = commonPlaces(
    runs,
    ({ requests }) => requests,
    ({ request }) => written.get(request) ?? request.object,
    testbed.hidden,
  )
  // How often a request is repeated depends on timing, so a repetition gets a point only if it has an effect or a new status.
  const seen = new Set<string>()
  const isNew = ({ place: { change, request, object }, exchange }: Placed<Exchange>): boolean =>
    seen.size < seen.add(JSON.stringify([change, request, object, exchange.status === 404])).size
  // A request whose points are left out must not use up the first place.
  const housekeeping = housekeepingOf(learned)
  const turns = new Map<string, number>()
  return all
    .filter(
      (placed) =>
        !testbed.hidden.hides(
          'repeated-request',
          `${placed.place.request} (change ${placed.place.change})`,
          !isNew(placed) && !written.has(placed.exchange.request),
        ),
    )
    .flatMap(({ place, textDuring, exchange: { request } }) => {
      const kind = `${place.request} ${housekeeping.has(request) || isOfInformer(request, runs[0])}`
      const turn = turns.get(kind) ?? 0
      turns.set(kind, turn + 1)
      const codes = errorCodes.filter((_, i) => turn === 0 || i === turn % errorCodes.length)
      return codes.map((code) => {
        const describeDuring = (change: number): string => `Error ${code} on ${textDuring(change)}`
        return { description: describeDuring(place.change), describeDuring, point: { fault: 'api-error', ...place, code } }
      })
    })
}

/** The libraries for informers and leader election retry without returning the error. */
function isAbsorbed(request: ClientRequest, { references }: RunControl): boolean {
  const isOfLock = (event: StoredEvent): boolean => request.name !== '' && concerns(request, event) && isLeaderLock(event.object)
  return references.some((reference) => isOfInformer(request, reference) || reference.events.some(isOfLock))
}

/** The errors last until the operator is idle, has exited, or has had enough of them. */
export async function untilErrorsEnd(run: RunControl, errors: () => number): Promise<void> {
  const { exits } = run
  const isEnough = (): boolean => errors() >= errorsMax || run.exits > exits
  await untilIdle(run.testbed, () => run.settleMs, run.signal, isEnough).catch(() => run.signal.throwIfAborted())
}

function inject(point: ErrorPoint, run: RunControl): Injector {
  let matches = 0
  let returned = 0
  let isOver = false
  const errors = (): number => matches - point.occurrence + 1
  async function lastUntilIdle(): Promise<void> {
    await untilErrorsEnd(run, errors)
    isOver = true
    run.acted(`"${point.request}" works again`)
  }
  return {
    measure: () => returned,
    respond(request) {
      if (isOver || errors() >= errorsMax || !selects(point, { change: run.changes.length, request })) return undefined
      if (++matches < point.occurrence) return undefined
      if (errors() === 1) {
        run.acted(`"${point.request}" fails with ${point.code}`)
        run.hold(lastUntilIdle())
      }
      // Beside a restart, a cache that fills late is an effect too.
      if (run.hasSeveralFaults || !isAbsorbed(request, run)) returned++
      run.noteError(request)
      return response(point.code)
    },
  }
}

/** With Retry-After, client-go would repeat a 429 or 5xx ten times. Without it, the caller gets at once what it would get after those. */
function response(code: ErrorPoint['code']): ApiFrame[] {
  const { status } = {
    429: tooManyRequests('Too many requests, please try again later.', 1),
    500: internalError('etcdserver: request timed out'),
    503: serviceUnavailable('apiserver is shutting down'),
  }[code]
  const headers = { 'content-type': 'application/json' }
  return [{ head: { status: code, headers } }, { bytes: new TextEncoder().encode(JSON.stringify(status)) }]
}
