/** Finds the operations that the outside service or the API server refused every time in a run. */
import { grouped } from '../../base/lists.js'
import type { SecretValues } from '../../faults/verdicts/secrets.js'
import { mayCreate, shapeOfCall } from './faults/call-places.js'
import type { Call, Exchange } from './recording.js'

export interface Refusal {
  /** Such as 'PUT /buckets/*' or 'create configmaps'. It is the same in every run. */
  readonly operation: string
  /** The last request of that operation. */
  readonly last: Call | Exchange
}

const excerptLength = 160
/** Correct operators get these when something is already as they want it, or when they lose a race. */
const expectedStatuses = [304, 404, 409, 410, 412]
/** AWS's JSON protocols send the same errors with status 400. */
const expectedErrors = /not.?found|no.?such|non.?existent|not.?exist|already|duplicate/i

const isAccepted = ({ status, refusal }: Call | Exchange): boolean => status !== undefined && status < 300 && refusal === undefined

/** For each operation of which no request was accepted, the last request that got a response, or else its last one. */
function neverAccepted<Sent extends Call | Exchange>(all: readonly Sent[], operationOf: (sent: Sent) => string): Sent[] {
  const refused = [...grouped(all, operationOf).values()].filter((same) => !same.some(isAccepted))
  return refused.flatMap((same) => same.findLast(({ refusal }) => refusal !== undefined) ?? same.slice(-1))
}

function isExpectedOfService(call: Call): boolean {
  const { status = 0, refusal = '' } = call
  if (status === 404 && mayCreate(call)) return false
  return expectedStatuses.includes(status) || ([200, 400].includes(status) && expectedErrors.test(refusal))
}

/**
 * The first row that applies decides which operations are returned:
 *
 *   the service accepted a write      the writes with an unexpected error
 *   it refused every write            all writes
 *   it accepted a read                the reads with an unexpected error, which may be why there was no write
 *   otherwise                         all reads
 */
export function refusedCalls(calls: readonly Call[]): Refusal[] {
  const writes = calls.filter(({ isWrite }) => isWrite)
  const judged = writes.length > 0 ? writes : calls
  const isWorking = judged.some(isAccepted)
  const refused = neverAccepted(judged, shapeOfCall).filter((call) => !isWorking || !isExpectedOfService(call))
  return refused.map((last) => ({ operation: shapeOfCall(last), last }))
}

/** A 404 for a create or a status means that a namespace, a CRD or its status subresource is missing. A budget refuses evictions with 429. */
function isExpectedOfApi({ status = 0, request }: Exchange): boolean {
  const isCreation = request.verb === 'create' && !request.subresource
  if (status === 404 && (isCreation || request.subresource === 'status')) return false
  return expectedStatuses.includes(status) || status === 429
}

const operationOfApi = ({ request }: Exchange): string => `${request.label} ${request.object}`.trim()

/** The writes to the Kubernetes API that always got an unexpected error. */
export function refusedApiWrites(requests: readonly Exchange[]): Refusal[] {
  const writes = requests.filter(({ request, status }) => request.isWrite && status !== undefined)
  const refused = neverAccepted(writes, operationOfApi).filter((write) => !isExpectedOfApi(write))
  return refused.map((last) => ({ operation: operationOfApi(last), last }))
}

/** Such as 'the service call "PUT /buckets/demo" was always refused with 400 (wrong region)'. */
export function describeRefusal({ last }: Refusal, secrets: SecretValues): string {
  const name = 'label' in last ? `service call "${last.label}"` : `API request "${operationOfApi(last)}"`
  const request = secrets.mask(name, true)
  if (last.status === undefined) return `the ${request} never got a response`
  // A Secret that is cut in two would no longer be masked.
  const reason = secrets.mask(last.refusal ?? '')
  const excerpt = reason.replace(/\s+/g, ' ').trim().slice(0, excerptLength)
  return `the ${request} was always refused with ${last.status}${excerpt && ` (${excerpt})`}`
}
