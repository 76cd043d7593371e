/**
 * Keeps a stale watch cache from refusing a request. Authorization, routing, admission and allocation all read the cache, which may lack
 * a write that another server, or this one, has acknowledged. So before a refusal is sent, the cache catches up with the store, and if
 * anything has changed, the request is decided once more. A request that succeeds waits for nothing.
 */

import { CodedError } from '../../../base/errors.js'
import type { Context } from '../../../kernel/context.js'
import { ApiError, type GroupResource, serviceUnavailable } from '../../api/meta/status.js'
import type { Registry } from '../../api/registry.js'
import { Denial } from '../admission/webhook/failures.js'
import { ForbiddenRequest } from '../authz/forbidden.js'
import { retryWhenResolved } from '../authz/pending-decision.js'
import type { Lookup } from '../watch-cache/lookup.js'
import type { HandlerResult } from './request.js'

/** These codes report an expired version or an unavailable server. They are not refusals, so they never cause a second attempt. */
const undecidedCodes: readonly number[] = [410, 503, 504]

export const isRefusal = (error: unknown): error is ApiError =>
  error instanceof ApiError && !undecidedCodes.includes(error.status.code ?? 0)

/** Whether a token or access review was denied, so that a newer cache might change the result. A SelfSubjectRulesReview always counts. */
export function isDenial(review: HandlerResult): boolean {
  const { kind, status } = review.type === 'object' ? review.served.object : { kind: undefined, status: undefined }
  const { allowed, authenticated } = (status ?? {}) as { allowed?: boolean; authenticated?: boolean }
  return kind !== 'SelfSubjectReview' && !allowed && !authenticated
}

const inGroup = (group: string, ...resources: string[]): GroupResource[] => resources.map((resource) => ({ group, resource }))

/**
 * A webhook's denial or a 500 is retried only if one of these resources has changed. They configure webhooks, or hold Service IPs and node
 * ports.
 */
const behindCostlyRefusals: readonly GroupResource[] = [
  ...inGroup('admissionregistration.k8s.io', 'mutatingwebhookconfigurations', 'validatingwebhookconfigurations'),
  ...inGroup('apiextensions.k8s.io', 'customresourcedefinitions'),
  ...inGroup('', 'namespaces', 'services'),
  ...inGroup('discovery.k8s.io', 'endpointslices'),
  ...inGroup('networking.k8s.io', 'ipaddresses', 'servicecidrs'),
]

/**
 * Waits for the cache to catch up, and returns whether a refusal that was decided at revision `decidedAt` may be outdated. Throws 503 or
 * 504 if the cache cannot catch up, because a client retries after those codes but would take the refusal as final.
 */
export async function mayBeOutdated(lookup: Lookup, decidedAt: number, refusal?: ApiError): Promise<boolean> {
  await lookup.refresh().catch((error: unknown) => {
    throw error instanceof CodedError
      ? serviceUnavailable(`the request cannot be decided because the store is unavailable: ${error.message}`)
      : error
  })
  // A retry may call a webhook again or wait for its timeout again, so require a relevant change instead of any new revision.
  if (refusal instanceof Denial || refusal?.status.code === 500)
    return behindCostlyRefusals.some((resource) => lookup.changedAt(resource) > decidedAt)
  return lookup.revision !== decidedAt
}

/**
 * Runs a step that begins with an authorization check, and runs it again if a stale cache may have caused a denial. It returns a promise
 * only if it has to wait.
 */
export function withCurrentPolicy<T>(lookup: Lookup, step: () => T): T | Promise<Awaited<T>> {
  const decidedAt = lookup.revision
  const again = async (error: unknown): Promise<Awaited<T>> => {
    if (!(error instanceof ForbiddenRequest && (await mayBeOutdated(lookup, decidedAt)))) throw error
    return await retryWhenResolved(step)
  }
  try {
    const result = retryWhenResolved(step)
    return result instanceof Promise ? result.catch(again) : result
  } catch (error) {
    return again(error)
  }
}

/** Discovery must work while the store is down, so it waits at most this long for the watch cache. */
const discoveryWaitMs = 5_000

/**
 * Waits for the cache before serving a discovery or OpenAPI document that lists CRDs or APIServices. A stale document would make a client
 * refuse a kind that has just been created.
 */
export function catchUpForDiscovery(
  { lookup, registry, context }: { readonly lookup: Lookup; readonly registry: Registry; readonly context: Context },
  path: string,
): Promise<void> | undefined {
  const [, root, group] = path.split('/')
  if (root !== 'openapi' && (root !== 'apis' || (group && registry.hasBuiltIn(group)))) return undefined
  return new Promise((resolve) => {
    const timer = context.clock.after(discoveryWaitMs, resolve)
    const done = (): void => {
      timer.cancel()
      resolve()
    }
    lookup.refresh().then(done, done)
  })
}
