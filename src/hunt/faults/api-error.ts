/** One kind of request fails for a moment. A single error would often be hidden by the next event, which repeats the request anyway. */
import { internalError, serviceUnavailable, tooManyRequests } from '../../api/meta/status.js'
import type { ApiFrame } from '../../apiserver/protocol.js'
import type { Exchange } from '../recording.js'
import { untilIdle } from '../testbed.js'
import { type ErrorPoint, errorCodes } from '../types.js'
import type { Candidate, Fault, Injector, Learned, RunControl } from './fault.js'
import { commonPlaces, type Placed, placeFields, selects } from './places.js'

/** controller-runtime's back-off after this many errors is 640 ms. */
const errorsMax = 8

export const apiError: Fault<ErrorPoint> = {
  fields: { ...placeFields, code: (value) => errorCodes.some((code) => code === value) },
  effect: 'requests refused',
  points,
  inject,
}

/** The first place of each kind of request gets every status code. The others take turns. */
function points({ runs }: Learned): Candidate<ErrorPoint>[] {
  const written = new Map(runs[0].writes.map(({ request, object }) => [request, object]))
  const all = commonPlaces(
    runs,
    ({ requests }) => requests,
    ({ request }) => written.get(request) ?? request.object,
  )
  // How often a request is repeated depends on timing, so a repetition gets a point only if it has an effect or a new status.
  const seen = new Set<string>()
  const isNew = ({ place: { change, request, object }, exchange }: Placed<Exchange>): boolean =>
    seen.size < seen.add(JSON.stringify([change, request, object, exchange.status === 404])).size
  const labels = new Set<string>()
  return all
    .filter((placed) => isNew(placed) || written.has(placed.exchange.request))
    .flatMap(({ place, text }, i) => {
      const isFirst = labels.size < labels.add(place.request).size
      const codes = errorCodes.map((_, turn) => errorCodes[(i + turn) % errorCodes.length] ?? 500).slice(0, isFirst ? undefined : 1)
      return codes.map((code) => ({ description: `Error ${code} on ${text}`, point: { fault: 'api-error', ...place, code } }))
    })
}

function inject(point: ErrorPoint, run: RunControl): Injector {
  let matches = 0
  let isOver = false
  const errors = (): number => matches - point.occurrence + 1
  async function lastUntilIdle(): Promise<void> {
    const { exits } = run
    const isEnough = (): boolean => errors() >= errorsMax || run.exits > exits
    await untilIdle(run.testbed, () => run.settleMs, run.signal, isEnough).catch(() => run.signal.throwIfAborted())
    isOver = true
    run.acted(`"${point.request}" works again`)
  }
  return {
    measure: () => Math.max(0, errors()),
    respond(request) {
      if (isOver || errors() >= errorsMax || !selects(point, { change: run.changes.length, request })) return undefined
      if (++matches < point.occurrence) return undefined
      if (errors() === 1) {
        run.acted(`"${point.request}" fails with ${point.code}`)
        run.hold(lastUntilIdle())
      }
      return response(point.code)
    },
  }
}

function response(code: ErrorPoint['code']): ApiFrame[] {
  const { status } = {
    429: tooManyRequests('Too many requests, please try again later.', 1),
    500: internalError('etcdserver: request timed out'),
    503: serviceUnavailable('apiserver is shutting down'),
  }[code]
  const headers = { 'content-type': 'application/json', ...(code === 429 && { 'retry-after': '1' }) }
  return [{ head: { status: code, headers } }, { bytes: new TextEncoder().encode(JSON.stringify(status)) }]
}
