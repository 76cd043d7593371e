/** Converts a Status response to an ApiError, and classifies such errors. */

import { codeOf } from '../../base/errors.js'
import { isOutcomeUnknown } from '../../kernel/protocol.js'
import { ApiError, type Status } from '../api/meta/status.js'

export function apiErrorOf(status: Status): ApiError {
  return new ApiError(status.code ?? 500, status.reason ?? '', status.message ?? '', status.details, status.metadata ?? {})
}

/** The reason of an ApiError ('NotFound', 'Conflict', ...), or undefined for anything else. */
export function reasonOf(error: unknown): string | undefined {
  return error instanceof ApiError ? error.status.reason : undefined
}

export const isNotFound = (error: unknown): boolean => reasonOf(error) === 'NotFound'
export const isAlreadyExists = (error: unknown): boolean => reasonOf(error) === 'AlreadyExists'
export const isConflict = (error: unknown): boolean => reasonOf(error) === 'Conflict'
/** Whether the requested resourceVersion is too old, so that the caller must relist. */
export const isExpired = (error: unknown): boolean =>
  error instanceof ApiError && (error.status.code === 410 || error.status.reason === 'Expired')

/**
 * Whether a failed write may have been applied, or may still be: there was no response, or the server gave up waiting for its store. A 504
 * that asks for a retry comes before the write.
 */
export function mayHaveApplied(error: unknown): boolean {
  if (!(error instanceof ApiError)) return isOutcomeUnknown(codeOf(error))
  return error.status.code === 504 && !error.status.details?.retryAfterSeconds
}

/** For Promise.catch(). A conflict is rethrown like any other error: no watch event need follow it, so only a retry repeats the work. */
export function ignoreNotFound(error: unknown): undefined {
  if (!isNotFound(error)) throw error
}

/** Whether a create was rejected because its namespace is being deleted. */
export function isNamespaceTerminating(error: unknown): boolean {
  return error instanceof ApiError && (error.status.details?.causes ?? []).some(({ reason }) => reason === 'NamespaceTerminating')
}

/** client-go's cause for an error response that is not a Status. */
export const unexpectedResponse = 'UnexpectedServerResponse'

/** Whether a 404 came without a Status, which means that nothing serves the path. */
export function isNotServed(error: unknown): boolean {
  return error instanceof ApiError && isNotFound(error) && error.status.details?.causes?.[0]?.reason === unexpectedResponse
}
