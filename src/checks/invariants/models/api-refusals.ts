/**
 * Some refusals are right although no sequential server would give them, because an allocator, a quota or a disruption budget reserves
 * before the write and releases after it. This finds the requests that can have held such a reservation. Every other refusal must fit the
 * model (api.ts).
 */
import type { Operation } from '../../history.js'
import type { ApiRules } from './api.js'
import type { ApiInput, ApiOutput } from './api-operations.js'

type ApiOperation = Operation<ApiInput, ApiOutput>

interface Circumstances {
  /** An object outside the history may have had the contested value. */
  readonly hadOtherHolder: boolean
  /** The quota controller's cache may be far behind, and so count objects from before the history. */
  readonly mayLag: boolean
}

const reasonOf = ({ output }: ApiOperation): string | undefined => (output?.type === 'refused' ? output.reason : undefined)

/** Returns the history with each such refusal marked as failed, so that the model checks only that it had no effect. */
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
  { hadOtherHolder, mayLag }: Circumstances,
): boolean {
  const { countMax, availableMin, hasUniqueValues } = rules
  const [type, reason] = [refused.input.type, reasonOf(refused)]
  const begun = all.filter((other) => other.call < (refused.return ?? 0))
  // A request that was refused for the same reason has reserved nothing.
  const rivals = begun.filter((other) => other.input.type === type && reasonOf(other) !== reason)
  if (type === 'create' && reason === 'Invalid' && hasUniqueValues) {
    const releases = begun.filter((other) => other.input.type === 'delete' && reasonOf(other) === undefined)
    return hadOtherHolder || [...rivals, ...releases].some((other) => (other.return ?? Number.POSITIVE_INFINITY) > refused.call)
  }
  // Controllers update a quota's usage and a budget's allowed disruptions later, at a time that the history does not show.
  if (type === 'create' && reason === 'Forbidden' && countMax !== undefined) return mayLag || rivals.length >= countMax
  if (type !== 'evict' || reason !== 'TooManyRequests' || availableMin === undefined) return false
  const pods = all.filter((other) => other.input.type === 'create').length
  return rivals.length >= pods - availableMin
}
