/** Notices that the outside service has failed, or that the operator does not reach it. */
import { CodedError } from '../../../base/errors.js'
import type { Recording } from '../recording.js'
import { describeRefusal, refusedCalls } from '../refused-writes.js'
import type { Testbed } from '../testbed.js'

/** Adds the service's problems to the notes. Throws 'CheckFailed' if its process has exited, because the run then proves nothing. */
export function checkService({ service, notes, observer }: Testbed): void {
  for (const problem of service?.problems ?? []) notes.add(problem)
  const failure = service?.failure()
  if (failure) throw new CodedError('CheckFailed', observer.secrets.mask(failure))
}

const refusalsShown = 3
const unused =
  'The operator made no call to the service. It must read $SERVICE_URL, or be given {service}, as in "-- env AWS_ENDPOINT_URL={service} ./operator". If it called another address, check what it did there.'

/** Returns hints about the service that may explain why a run without faults failed. */
export function adviceOnService({ service, observer }: Testbed, { calls }: Recording): string[] {
  const refusals = refusedCalls(calls).map((refusal) => `In this run, ${describeRefusal(refusal, observer.secrets)}.`)
  return service ? [...(calls.length === 0 ? [unused] : []), ...refusals.slice(0, refusalsShown), ...service.problems] : []
}
