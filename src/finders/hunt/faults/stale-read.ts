/**
 * The fault `stale-read` imitates an eventually consistent outside service. After one write to the service, each distinct read gets one
 * stale response, if the same read was made before the write or if it names the id that the write returned. The fault ends with the next
 * write, or the workload's next change. Hunt does not know the service's API, so it gets each stale response from the service itself.
 */
import { CodedError } from '../../../base/errors.js'
import type { OpenCall } from '../service/call-log.js'
import { type HttpRequest, type OutsideService, textOf, type WholeResponse, whole } from '../service/http.js'
import type { StaleReadPoint } from '../types.js'
import { callAt, commonCalls, mayCreate, type PlacedCall } from './call-places.js'
import type { Candidate, Fault, Injector, Learned, RunControl } from './fault.js'
import { placeFields } from './places.js'

const readsMax = 50
/** A read that takes longer, such as a long poll, is not kept. */
const readMsMax = 5_000

export const staleRead: Fault<StaleReadPoint> = {
  fields: { ...placeFields, isResponseLost: (value = true) => value === true },
  effect: 'stale responses',
  points: (learned) => commonCalls(learned).flatMap((placed) => pointsAt(placed, learned)),
  inject,
}

/**
 * Returns up to two points at a write: one if a later read showed its effect, and one with a lost response if it is a create that follows a
 * read. After a lost response, an operator often repeats that read to find out whether the resource was created.
 */
function pointsAt({ place, text, calls }: PlacedCall, { runs: [run] }: Learned): Candidate<StaleReadPoint>[] {
  const point = { fault: 'stale-read', ...place } as const
  const before = run.calls[run.calls.indexOf(calls[0]) - 1]
  const followsRead = before?.isWrite === false && before.change === place.change
  return [
    ...(calls.every(({ isReadBack }) => isReadBack) ? [{ description: `Stale reads after ${text}`, point }] : []),
    ...(followsRead && mayCreate(calls[0])
      ? [{ description: `Stale reads after a lost response to ${text}`, point: { ...point, isResponseLost: true } as const }]
      : []),
  ]
}

function inject(point: StaleReadPoint, run: RunControl): Injector {
  /** The distinct reads that were made before the write, by key, the latest last. */
  const reads = new Map<string, HttpRequest>()
  /** The responses to those reads, by key, fetched again just before the write. */
  const earlier = new Map<string, WholeResponse | undefined>()
  const answered = new Set<string>()
  let phase: 'before' | 'stale' | 'over' = 'before'
  let served = 0
  async function staleResponse({ key, request, newId }: OpenCall): Promise<WholeResponse | undefined> {
    if (answered.size === answered.add(key).size) return undefined
    const response = earlier.get(key) ?? (newId === undefined ? undefined : await readAsMissing(request, newId, run))
    if (response) served++
    return response
  }
  return {
    measure: () => served,
    async beforeCall(open) {
      const { call, key, request } = open
      if (phase === 'stale' && (call.isWrite || call.change !== point.change)) phase = 'over'
      if (phase !== 'before') return phase === 'stale' ? staleResponse(open) : undefined
      if (!call.isWrite) {
        reads.delete(key)
        reads.set(key, request)
      } else if (callAt(point, run) === call)
        await Promise.all([...reads].slice(-readsMax).map(async ([one, sent]) => earlier.set(one, await read(sent, run))))
      return undefined
    },
    async afterCall({ call }) {
      if (callAt(point, run) !== call) return
      phase = 'stale'
      run.acted(`Reads of the service return the state from before "${point.request}"`)
      if (!point.isResponseLost) return
      run.acted("Broke the connection instead of sending the service's response")
      run.noteError(call)
      throw new CodedError('Aborted', 'The response is lost')
    },
  }
}

async function read(request: HttpRequest, { testbed, signal }: RunControl): Promise<WholeResponse | undefined> {
  const late = new AbortController()
  const timer = testbed.clock.after(readMsMax, () => late.abort())
  const response = await (testbed.service as OutsideService)
    .forward(request, AbortSignal.any([signal, late.signal]))
    .then(whole)
    .catch(() => undefined)
  timer.cancel()
  // A 401 or 403 means that the service refused hunt's copy of the request, for example because of its signature.
  return response && ![401, 403].includes(response.status) && response.status < 500 ? response : undefined
}

/**
 * Returns the response that a read of the new id would have got before the write, when that id did not exist. It requests an id that
 * differs in one character, and puts the real id back into the response.
 */
async function readAsMissing(request: HttpRequest, id: string, run: RunControl): Promise<WholeResponse | undefined> {
  const other = id.replace(/[\dA-Z](?=[^\dA-Z]*$)/, (last) =>
    /\d/.test(last) ? String((Number(last) + 5) % 10) : last === 'A' ? 'B' : 'A',
  )
  const replaced = (body: Uint8Array, from: string, to: string): Uint8Array =>
    textOf(body).includes(from) ? new TextEncoder().encode(new TextDecoder().decode(body).replaceAll(from, to)) : body
  const response = await read({ ...request, target: request.target.replaceAll(id, other), body: replaced(request.body, id, other) }, run)
  // If ids are sequential, the altered id may exist, and the response is then of no use.
  if (!response || (response.status < 400 && textOf(response.body[0]).includes(other))) return undefined
  return { ...response, body: [replaced(response.body[0], other, id)] }
}
