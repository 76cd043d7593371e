/**
 * Lets other requests run between the steps of a large write. An object of some megabytes can have 300,000 keys, and each of a write's
 * passes over them takes a good part of a second. Together they would block every client, and look like a hang to the supervisor.
 */

import { allSteps, type Steps } from '../../../base/steps.js'
import { timeout } from '../../api/meta/status.js'
import type { ApiCall, ResourceTarget } from '../pipeline/request.js'
import { keyOf } from './keys.js'
import type { RequestScope } from './request-scope.js'

/** A write is large if its body and the stored object together have this many bytes. */
const largeBytes = 128 * 1024

/** Resolves when the write may take its next step. Throws 504 if its client has gone or its time is up. */
export type Pace = () => Promise<void>

/** Returns undefined for a write that needs no pauses. */
export function paceOf({ giveWay, watchCache }: RequestScope, call: ApiCall, { kind, namespace, name }: ResourceTarget): Pace | undefined {
  if (!giveWay) return undefined
  const storedBytes = watchCache.resource(kind).get(keyOf(kind, namespace, name))?.size ?? 0
  if (call.body.length + storedBytes < largeBytes) return undefined
  return async () => {
    await giveWay()
    if (call.signal.aborted) throw timeout('request did not complete within the allotted timeout', 0)
  }
}

export async function pacedSteps<T>(steps: Steps<T>, pace: Pace | undefined): Promise<T> {
  if (!pace) return allSteps(steps)
  for (;;) {
    const step = steps.next()
    await pace()
    if (step.done) return step.value
  }
}
