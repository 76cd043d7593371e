/** Notices that the outside service has failed, or that the operator does not reach it. */
import { CodedError } from '../../base/errors.js'
import type { Recording } from '../recording.js'
import type { Testbed } from '../testbed.js'

/** Throws 'CheckFailed' if the service has ended, because the run then says nothing about the operator. */
export function checkService({ service, notes, observer }: Testbed): void {
  for (const problem of service?.problems ?? []) notes.add(problem)
  const failure = service?.failure()
  if (failure) throw new CodedError('CheckFailed', observer.secrets.mask(failure))
}

const unused =
  'The operator made no call to the service. It must read $SERVICE_URL, or be given {service}, as in "-- env AWS_ENDPOINT_URL={service} ./operator". If it called another address, check what it did there.'

/** What may explain a failed run without faults. */
export const adviceOnService = ({ service }: Testbed, { calls }: Recording): string[] =>
  service ? [...(calls.length === 0 ? [unused] : []), ...service.problems] : []
