/**
 * Some refusals are correct although no sequential server would give them: an allocator, a quota or a disruption budget reserves before a
 * write and releases after it. For example, a create can be refused a node port that a concurrent create has only reserved. This file finds
 * the refusals that such a reservation can explain. Every other refusal must fit the model (api.ts).
 */
import type { Operation } from '../../history.js'
import type { ApiRules } from './api.js'
import type { ApiInput, ApiOutput } from './api-operations.js'

type ApiOperation = Operation<ApiInput, ApiOutput>

interface Circumstances {
  /** An object outside the history may have held the unique value, such as a node port, that the requests compete for. */
  readonly hadOtherHolder: boolean
  /**
   * Faults may have reached the controllers. A quota's can then count objects from before the history, and a budget's allows no eviction
   * after a failed sync.
   */
  readonly mayLag: boolean
  /** The attempts that failed with a server error, and that a client then retried. Each may have reserved something first. */
  readonly failedAttempts?: readonly ApiOperation[]
}

const reasonOf = ({ output }: ApiOperation): string | undefined => (output?.type === 'refused' ? output.reason : undefined)

/** Returns the history with each explainable refusal marked as failed, so that the model checks only that it had no effect. */
export function excuseRefusals(operations: readonly ApiOperation[], rules: ApiRules = {}, circumstances: Circumstances): ApiOperation[] {
  return operations.map((operation) => {
    const { output, ...rest } = operation
    return output?.type === 'refused' && isExcused(operation, operations, rules, circumstances) ? { ...rest, outcome: 'failed' } : operation
  })
}

function isExcused(
  refused: ApiOperation,
  all: readonly ApiOperation[],
  rules: ApiRules,
  { hadOtherHolder, mayLag, failedAttempts = [] }: Circumstances,
): boolean {
  const { countMax, availableMin, hasUniqueValues } = rules
  const type = refused.input.type
  const reason = reasonOf(refused)
  const begun = [...all, ...failedAttempts].filter((other) => other.call < (refused.return ?? 0))
  // An attempt that was refused for the same reason has reserved nothing.
  const rivals = begun.filter((other) => other.input.type === type && reasonOf(other) !== reason)
  if (type === 'create' && reason === 'Invalid' && hasUniqueValues) {
    const releases = begun.filter((other) => other.input.type === 'delete' && reasonOf(other) === undefined)
    return hadOtherHolder || [...rivals, ...releases].some((other) => (other.return ?? Number.POSITIVE_INFINITY) > refused.call)
  }
  // Controllers update a quota's usage and a budget's allowed disruptions later, at a time that the history does not show.
  if (type === 'create' && reason === 'Forbidden' && countMax !== undefined) return mayLag || rivals.length >= countMax
  if (type !== 'evict' || reason !== 'TooManyRequests' || availableMin === undefined) return false
  const pods = all.filter((other) => other.input.type === 'create').length
  return mayLag || rivals.length >= pods - availableMin
}
