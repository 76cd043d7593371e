/** cluster.waitFor(). */
import { sleep } from '../../../base/clock.js'
import { CodedError, codeOf, messageOf } from '../../../base/errors.js'
import { type Connection, unlessMissing } from './connection.js'
import { describeAbsence, describeObjects } from './diagnostics.js'
import type { AnyRef, Unstructured } from './kinds.js'
import { listAndWatch } from './list-watch.js'
import type { NamespaceOptions } from './options.js'
import { describeEnd, mustNotHavePassed } from './passed-states.js'
import { nameOf, type Target } from './resource-mapper.js'
import { type Check, ConditionError, checkOf, isAbsent } from './wait-condition.js'

/** A condition type ('Available', 'Ready=False'), a phase ('Succeeded'), 'exists', 'deleted', a value of `kubectl wait --for`, or a predicate. */
export type WaitCondition<T> = string | ((object: T) => unknown)

export const discoveryRetryMs = 200

export async function waitFor(
  connection: Connection,
  ref: AnyRef,
  condition: WaitCondition<Unstructured>,
  options: NamespaceOptions = {},
): Promise<Unstructured | undefined> {
  const action = `wait for ${nameOf(ref)} (${typeof condition === 'string' ? condition : 'predicate'})`
  let last: Unstructured | undefined
  let note = 'The API server did not respond.'
  try {
    return await connection.call(action, options, async (signal) => {
      const check = checkOf(condition)
      for (;;) {
        try {
          const target = await connection.mapper.target(ref, options.namespace, signal)
          return await watchUntil(connection, target, signal, async (object) => {
            last = object
            note = object ? '' : `It does not exist${target.namespace && ` in namespace "${target.namespace}"`}.`
            try {
              if (await check(object)) return true
            } catch (error) {
              if (error instanceof ConditionError) throw error
              // A predicate often reads a field that is not set yet.
              note = `The ${typeof condition === 'string' ? 'JSONPath failed' : 'predicate threw'}: ${messageOf(error)}`
            }
            if (object) mustNotHavePassed(object, condition)
            return false
          })
        } catch (error) {
          unlessMissing(error)
          // A misspelled type must not pass as deleted.
          if (check === isAbsent && codeOf(error) === 'UnknownResource' && (await isMisspelled(connection, ref, signal))) throw error
          if (check === isAbsent) return undefined
          // An operator may still be installing its CRD.
          note = messageOf(error)
          connection.mapper.invalidate()
          await sleep(connection.clock, discoveryRetryMs, signal)
        }
      }
    })
  } catch (error) {
    throw await explainTimeout(connection, error, last, { checkFailure: note })
  }
}

/**
 * Whether a type that the server does not know is a mistake. That is always so for a TYPE/NAME string. For an object, it is so only if the
 * server has the kind in another version or letter case. Otherwise the type may have been deleted with its CRD.
 */
async function isMisspelled({ mapper }: Connection, ref: AnyRef, signal: AbortSignal): Promise<boolean> {
  if (typeof ref === 'string') return true
  const group = /^(.*)\//.exec(ref.apiVersion ?? '')?.[1] ?? ''
  return (await mapper.byName(`${ref.kind}.${group}`, signal).catch(unlessMissing)) !== undefined
}

interface TimeoutDetails {
  /** Why the condition could not be checked. It precedes the explanation of the object, because the object may be healthy. */
  readonly checkFailure?: string
  /** What the wait still needed. It follows the explanation. */
  readonly note?: string | undefined
  /** Further objects that hold up the wait. */
  readonly others?: readonly Unstructured[]
}

/** Turns a timeout, or the end of a wait for a state that has passed, into a 'WaitTimeout' that explains the object. Returns other errors unchanged. */
export async function explainTimeout(
  connection: Connection,
  error: unknown,
  object: Unstructured | undefined,
  { checkFailure, note = '', others = [] }: TimeoutDetails = {},
): Promise<unknown> {
  const isLate = codeOf(error) === 'DeadlineExceeded'
  if (!isLate && codeOf(error) !== 'WaitTimeout') return error
  const end = isLate && object && describeEnd(object)
  const report = await (object ? describeObjects(connection, [object, ...others], note) : describeAbsence(connection, note))
  const lines = [messageOf(error), checkFailure, end && `${end}.`, report]
  return new CodedError('WaitTimeout', lines.filter(Boolean).join('\n'), { details: { object } })
}

/** Resolves with the first version of the object that passes `check`. */
export async function watchUntil(
  connection: Connection,
  target: Target,
  signal: AbortSignal,
  check: Check,
): Promise<Unstructured | undefined> {
  const fieldSelector = `metadata.name=${target.name.replace(/[\\,=]/g, '\\$&')}`
  let object: Unstructured | undefined
  for await (const event of listAndWatch(connection, target.resource, { namespace: target.namespace, fieldSelector, signal })) {
    if (event !== 'SYNCED') object = event.type === 'DELETED' ? undefined : event.object
    else if (object) continue
    if (await check(object)) break
  }
  return object
}
