/** Notices that the outside service has failed, or that the operator does not reach it. */
import { CodedError } from '../../../base/errors.js'
import type { Recording } from '../recording.js'
import type { Testbed } from '../testbed.js'

/** Adds the service's problems to the notes. Throws 'CheckFailed' if its process has exited, because the run then proves nothing. */
export function checkService({ service, notes, observer }: Testbed): void {
  for (const problem of service?.problems ?? []) notes.add(problem)
  const failure = service?.failure()
  if (failure) throw new CodedError('CheckFailed', observer.secrets.mask(failure))
}

const unused =
  'The operator made no call to the service. It must read $SERVICE_URL, or be given {service}, as in "-- env AWS_ENDPOINT_URL={service} ./operator". If it called another address, check what it did there.'

/** Returns hints about the service that may explain why a run without faults failed. */
export const adviceOnService = ({ service }: Testbed, { calls }: Recording): string[] =>
  service ? [...(calls.length === 0 ? [unused] : []), ...service.problems] : []
