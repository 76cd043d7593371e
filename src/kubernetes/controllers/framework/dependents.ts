/**
 * Creates and deletes dependents so that an unknown outcome never causes a duplicate. The controller resolves generateName itself and
 * retries with the same random name, which identifies the write. Deletes have a UID precondition, which makes them safe to retry.
 * An outcome that is still unknown after the retries forces a relist (client/consistency.ts).
 */

import { assert, rethrowInvariant } from '../../../base/assert.js'
import { sleep } from '../../../base/clock.js'
import { CodedError } from '../../../base/errors.js'
import { exactJson } from '../../api/codec/exact-json.js'
import type { DeleteOptions } from '../../client/client.js'
import type { Informer } from '../../client/informer.js'
import type { ApiObject } from '../../client/resources.js'
import { isAlreadyExists, isConflict, isNotFound, mayHaveApplied } from '../../client/status-error.js'
import type { ControllerKit } from './controller.js'
import { controllerOf } from './ownership.js'

/** The prefix is truncated so that a generated name fits in 63 characters (apiserver names.SimpleNameGenerator). */
const prefixCharactersMax = 58
const attemptsMax = 5
const retryDelayMs = 50

type Kit = Pick<ControllerKit, 'client' | 'context' | 'writes'>

/**
 * Creates `object` for the owner with the key `ownerKey`, generating a name if it has only metadata.generateName. Throws the server's
 * error. A fixed name does not show which request created an object, so AlreadyExists may be due to an earlier attempt of this call.
 */
export async function createDependent<T extends ApiObject>(
  { client, context, writes }: Kit,
  ownerKey: string,
  informer: Informer<T>,
  object: T,
): Promise<T> {
  const { namespace, generateName } = object.metadata
  const isGenerated = !object.metadata.name && generateName !== undefined
  const named = () => ({
    ...object,
    metadata: {
      ...object.metadata,
      name: isGenerated ? generateName.slice(0, prefixCharactersMax) + context.ids.suffix() : object.metadata.name,
    },
  })
  let wanted = named()
  let unknown = false
  /** An earlier attempt may have succeeded, however the last one failed. */
  const fail = (error: unknown): never => {
    if (unknown) writes.unknown(ownerKey, informer)
    throw error
  }
  for (let attempt = 1; ; attempt++)
    try {
      assert(attempt <= attemptsMax, 'the attempts to create are limited')
      assert(wanted.metadata.name, 'the controller names a dependent, so that a retry cannot duplicate it')
      const made = await client.create(informer.resource, wanted)
      writes.wrote(ownerKey, informer, made)
      return made
    } catch (error) {
      if (isAlreadyExists(error) && unknown) {
        const selection = { ...(namespace ? { namespace } : {}), fieldSelector: `metadata.name=${wanted.metadata.name}` }
        const [found] = (await client.list(informer.resource, selection).catch(fail)).items
        if (found && controllerOf(found)?.uid === controllerOf(object)?.uid) {
          writes.wrote(ownerKey, informer, found)
          if (isGenerated) return found
          throw error
        }
      }
      if (isAlreadyExists(error) && isGenerated && attempt < attemptsMax) {
        wanted = named()
        unknown = false
        continue
      }
      if (!mayHaveApplied(error)) fail(error)
      unknown = true
      if (attempt === attemptsMax) fail(error)
      await sleep(context.clock, retryDelayMs * 2 ** attempt, context.signal)
    }
}

/** Deletes `object`, with a UID precondition, for the owner with the key `ownerKey`. Returns false if it was found to be gone. */
export async function deleteDependent<T extends ApiObject>(
  { client, context, writes }: Kit,
  ownerKey: string,
  informer: Informer<T>,
  object: T,
  options: Pick<DeleteOptions, 'propagationPolicy' | 'gracePeriodSeconds'> = {},
): Promise<boolean> {
  const { name, namespace, uid } = object.metadata
  for (let attempt = 1; ; attempt++)
    try {
      assert(attempt <= attemptsMax, 'the attempts to delete are limited')
      await client.delete(informer.resource, name, { ...options, ...(namespace ? { namespace } : {}), preconditions: uid ? { uid } : {} })
      writes.deleted(ownerKey, informer, object)
      return true
    } catch (error) {
      if (isNotFound(error)) {
        writes.deleted(ownerKey, informer, object)
        return false
      }
      // A conflict probably means that another object has the name. The original may still exist, so a relist is needed.
      if (isConflict(error) || attempt > 1) writes.unknown(ownerKey, informer)
      if (!mayHaveApplied(error) || attempt === attemptsMax) throw error
      await sleep(context.clock, retryDelayMs * 2 ** attempt, context.signal)
    }
}

/**
 * Calls `make` up to `count` times, in batches of 1, 2, 4 and so on. Stops after the first batch with a failure, so that an exhausted quota
 * costs a few requests instead of `count`. Returns the number of successes and the first error.
 */
export async function slowStart(count: number, make: (ordinal: number) => Promise<void>): Promise<{ made: number; error?: unknown }> {
  let made = 0
  for (let size = Math.min(count, 1); size > 0; size = Math.min(2 * size, count - made)) {
    const from = made
    const results = await Promise.allSettled(Array.from({ length: size }, (_, i) => make(from + i)))
    made += results.filter(({ status }) => status === 'fulfilled').length
    const error = firstError(results)
    if (error !== undefined) return { made, error }
    assert(made === from + size, 'a slow start goes on only after a batch without failures')
  }
  assert(made === count, 'a slow start without a failure makes all')
  return { made }
}

/** Returns the reason of the first rejection. A failed assertion is thrown instead, so that no other error hides it. */
export function firstError(results: readonly PromiseSettledResult<unknown>[]): unknown {
  const errors = results.flatMap((result): unknown[] => (result.status === 'rejected' ? [result.reason] : []))
  for (const error of errors) rethrowInvariant(error)
  return errors[0]
}

/** Returns an error that makes the worker retry the key after an expected, temporary condition. */
export function tryAgain(why: string): CodedError {
  return new CodedError('TryAgain', why)
}

/** The most pods to create or delete in one reconcile (BurstReplicas, MaxPodCreateDeletePerSync). */
export const burstPodsMax = 500
const burstBytesMax = 8 * 2 ** 20

/** Returns how many of `missing` pods one reconcile may create from this spec. They are in memory together, so large ones get fewer. */
export function burstOf(missing: number, spec: object | undefined): number {
  if (missing <= 1) return missing
  const fitting = Math.ceil(burstBytesMax / exactJson(spec ?? {}).length)
  assert(fitting >= 1, 'a burst has room for a pod of any size')
  return Math.min(missing, burstPodsMax, fitting)
}
