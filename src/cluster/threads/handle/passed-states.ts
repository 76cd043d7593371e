/** Tells when a wait asks for a state that its object has left for good. */
import { CodedError } from '../../../base/errors.js'
import { controllerOf } from '../../../kubernetes/api/meta/owner-references.js'
import { jobs } from '../../../kubernetes/client/resources.js'
import type { Connection } from './connection.js'
import type { Unstructured } from './kinds.js'
import { conditionOf, hasCondition } from './wait-condition.js'

/** What a finished object can no longer become. Its own end is among these, but then the wait has succeeded. */
const states: Readonly<Record<string, readonly string[]>> = {
  'v1 Pod': ['pending', 'running', 'succeeded', 'failed', 'ready', 'containersready'],
  'batch/v1 Job': ['complete', 'failed'],
}

function endOf(object: Unstructured): string | undefined {
  const type = `${object.apiVersion} ${object.kind}`
  if (type === 'v1 Pod') return ['Succeeded', 'Failed'].find((phase) => object.status?.phase === phase)
  return type === 'batch/v1 Job' ? ['Complete', 'Failed'].find((end) => hasCondition(object, end)) : undefined
}

/** Says how a pod or Job has finished, if it has. */
export function describeEnd(object: Unstructured): string | undefined {
  const end = endOf(object)
  return end && `${object.kind} ${object.metadata.name} has already finished as ${end}`
}

/** The error for a wait whose condition the object does not meet, and cannot meet any more. */
function errorIfPassed(object: Unstructured, condition: unknown): CodedError | undefined {
  const { type = '', status = 'true' } = conditionOf(condition) ?? {}
  const isAmongStates = status.toLowerCase() === 'true' && states[`${object.apiVersion} ${object.kind}`]?.includes(type.toLowerCase())
  const end = isAmongStates && !object.metadata.deletionTimestamp && describeEnd(object)
  return end ? new CodedError('WaitTimeout', `${end}, so it cannot become ${type}`) : undefined
}

/** These owners never use a name again. Others, such as a StatefulSet, may replace a finished object by one of the same name. */
const ownersWithNewNames = [undefined, 'Job', 'CronJob', 'ReplicaSet']

/** For a wait for one name. Call it if the object does not meet the condition. Throws 'WaitTimeout'. */
export function mustNotHavePassed(object: Unstructured, condition: unknown): void {
  const error = errorIfPassed(object, condition)
  if (error && ownersWithNewNames.includes(controllerOf(object)?.kind)) throw error
}

/** Whether nothing in the cluster is going to delete the object. */
async function stays(connection: Connection, object: Unstructured, signal: AbortSignal): Promise<boolean> {
  const { deletionTimestamp, namespace = '' } = object.metadata
  const owner = controllerOf(object)
  if (deletionTimestamp || object.spec?.ttlSecondsAfterFinished !== undefined) return false
  if (owner?.kind !== 'Job') return !owner
  const job = await connection.client.get(jobs, owner.name, { namespace, signal }).catch(() => undefined)
  return job?.metadata.uid === owner.uid && stays(connection, job as Unstructured, signal)
}

/** Likewise for a wait with a selector, which the removal of a finished object can still satisfy. Only the first one is examined. */
export async function mustNotBeHeldUp(
  connection: Connection,
  unmet: readonly Unstructured[],
  condition: unknown,
  signal: AbortSignal,
): Promise<void> {
  const finished = unmet.find((object) => errorIfPassed(object, condition))
  if (finished && (await stays(connection, finished, signal))) throw errorIfPassed(finished, condition)
}
