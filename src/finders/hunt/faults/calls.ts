/**
 * Injects crashes, lost and slow responses, and errors at the operator's calls to its outside service. A point is one fault at one call.
 */
import { sleep } from '../../../base/clock.js'
import { CodedError } from '../../../base/errors.js'
import type { Call } from '../recording.js'
import type { OpenCall } from '../service/call-log.js'
import type { HttpRequest, HttpResponse } from '../service/http.js'
import type { ErrorPoint, HuntFault, RequestPosition, SlowPoint, WritePoint } from '../types.js'
import { errorsMax, untilErrorsEnd } from './api-error.js'
import { callAt, commonCalls, mayCreate, selectsCall } from './call-places.js'
import type { Candidate, Fault, Injector, Learned, RunControl } from './fault.js'
import { makeChangesThrough, untilDeletion } from './until-deletion.js'

type CallPoint = WritePoint | SlowPoint | ErrorPoint
type CallFault = Pick<Fault<CallPoint>, 'points' | 'inject'>

/** AWS's SDKs wait for up to 20 s between two attempts. */
const announcedRetryMsMax = 25_000
const tickMs = 20

const atWrites =
  (fault: (WritePoint | SlowPoint)['fault'], opening: string) =>
  (learned: Learned): Candidate<CallPoint>[] =>
    commonCalls(learned)
      .filter(({ calls: [call] }) => call.isWrite)
      .map(({ place, text }) => ({ description: `${opening} ${text}`, point: { fault, ...place } }))

/**
 * Returns a point with an error for each call. Reads are included, because an operator may mistake a failed read for a missing resource.
 */
const errorPoints = (learned: Learned): Candidate<CallPoint>[] =>
  commonCalls(learned).map(({ place, text }) => ({
    description: `Error 500 on ${text}`,
    point: { fault: 'api-error', ...place, code: 500 },
  }))

/**
 * Returns the crashes that follow a call which may create a resource, and last until the workload's deletion. A PUT can create too, so the
 * first write of each change counts whatever its name is.
 */
function deletionPoints(learned: Learned): Candidate<CallPoint>[] {
  const isFirst = (call: Call): boolean => call === learned.runs[0].calls.find((one) => one.isWrite && one.change === call.change)
  return commonCalls(learned)
    .filter(({ calls: [call] }) => isFirst(call) || mayCreate(call))
    .flatMap(({ place, text }) => untilDeletion(learned, `Crash after ${text}`, { fault: 'crash-after', ...place }))
}

/** The faults of Kubernetes API requests that also apply to service calls. A point that has `service` set is injected from this table. */
export const callFaults: Readonly<Partial<Record<HuntFault, CallFault>>> = {
  'crash-before': { points: atWrites('crash-before', 'Crash before'), inject: injectDrop },
  'crash-after': {
    points: (learned) => [...atWrites('crash-after', 'Crash after')(learned), ...deletionPoints(learned)],
    inject: injectDrop,
  },
  'lost-response': { points: atWrites('lost-response', 'Lost response to'), inject: injectDrop },
  'slow-response': { points: atWrites('slow-response', 'Slow response to'), inject: injectDelay },
  'api-error': { points: errorPoints, inject: injectErrors },
}

const isAt = (place: RequestPosition, run: RunControl, { call }: OpenCall): boolean => callAt(place, run) === call

function injectDrop(point: CallPoint, run: RunControl): Injector {
  let effects = 0
  async function drop(open: OpenCall, message: string): Promise<undefined> {
    if (!isAt(point, run, open)) return undefined
    await makeChangesThrough(point, run)
    run.acted(message)
    if (point.fault === 'lost-response') run.noteError(open.call)
    effects = point.fault === 'lost-response' ? 1 : await run.testbed.operator.crash(message)
    throw new CodedError('Aborted', message)
  }
  const measure = (): number => effects
  if (point.fault === 'crash-before')
    return { measure, beforeCall: (open) => drop(open, `Killed the operator before "${point.request}" reached the service`) }
  if (point.fault === 'crash-after')
    return { measure, afterCall: (open) => drop(open, "Killed the operator before it received the service's response") }
  return { measure, afterCall: (open) => drop(open, "Broke the connection instead of sending the service's response") }
}

/** Holds the response for the recovery time, or until the operator gives up on it. */
function injectDelay(point: CallPoint, run: RunControl): Injector {
  let delayed = 0
  async function delay({ call, closed }: OpenCall): Promise<void> {
    const { clock, settings } = run.testbed
    run.acted(`Held the service's response to "${point.request}"`)
    await sleep(clock, settings.recoveryMs, AbortSignal.any([run.signal, closed])).catch(() => run.signal.throwIfAborted())
    delayed++
    if (closed.aborted) run.noteError(call)
    run.acted(closed.aborted ? 'The operator stopped waiting for the response' : 'Sent the response')
  }
  return {
    measure: () => delayed,
    async afterCall(open) {
      if (!isAt(point, run, open)) return
      const held = delay(open)
      run.hold(held)
      await held
    },
  }
}

/**
 * Whether the request shows that the client will retry it. AWS's SDKs retry by themselves and number their attempts in a header. The
 * operator's code sees the error only after the last attempt.
 */
function announcesRetry({ headers }: HttpRequest): boolean {
  const header = String(headers['amz-sdk-request'])
  const [attempt, max = Number.POSITIVE_INFINITY] = [/attempt=(\d+)/, /max=(\d+)/].map((field) => field.exec(header)?.[1])
  return Number(attempt) < Number(max)
}

/**
 * Fails the point's call, and the calls like it that follow. The outage begins at the point's call, and ends when the operator:
 * - is idle, and has announced no retry that is still to come;
 * - has exited;
 * - has received `errorsMax` errors.
 * Before and after the outage, all calls reach the service.
 */
function injectErrors(point: CallPoint, run: RunControl): Injector {
  const { clock } = run.testbed
  const status = 'code' in point ? point.code : 500
  let outage: 'pending' | 'active' | 'over' = 'pending'
  let errorsSent = 0
  /** Until this time, the operator may look idle although its client is only waiting to retry. */
  let retryDeadlineMs = 0

  function mustFail(open: OpenCall): boolean {
    if (outage === 'pending') return isAt(point, run, open)
    return outage === 'active' && errorsSent < errorsMax && selectsCall(point, open.call)
  }

  async function runOutage(): Promise<void> {
    outage = 'active'
    run.acted(`The service call "${point.request}" fails with ${status}`)
    const exitsBefore = run.exits
    const isRetryDue = (): boolean => clock.monotonic() < retryDeadlineMs && errorsSent < errorsMax && run.exits === exitsBefore
    while (isRetryDue()) await sleep(clock, tickMs, run.signal)
    await untilErrorsEnd(run, () => errorsSent)
    outage = 'over'
    run.acted(`The service call "${point.request}" works again`)
  }

  return {
    measure: () => errorsSent,
    async beforeCall(open): Promise<HttpResponse | undefined> {
      if (!mustFail(open)) return undefined
      errorsSent++
      retryDeadlineMs = announcesRetry(open.request) ? clock.monotonic() + announcedRetryMsMax : 0
      if (outage === 'pending') run.hold(runOutage())
      run.noteError(open.call)
      // The error has no body in the service's format, which is realistic: a load balancer's error has none either.
      return { status, headers: { 'content-length': '0' }, body: [] }
    },
  }
}
