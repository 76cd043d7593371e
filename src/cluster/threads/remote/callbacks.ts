/** The methods that take a function. It runs in this process, on a stream from the cluster. */
import { CodedError, messageOf } from '../../../base/errors.js'
import type { RunOptions } from '../../../faults/nemesis.js'
import type { ChaosEvent, ChaosResult } from '../../../faults/result.js'
import { notRemote } from '../control/wire.js'
import type { ChaosRun } from '../handle/chaos.js'
import { createEventStream } from '../handle/event-stream.js'
import { requestOf } from './arguments.js'
import type { Calls } from './calls.js'

export const ownProcessAdvice = 'use createCluster() or useCluster({ pool: false })'

export async function waitForPredicate(
  calls: Calls,
  ref: unknown,
  predicate: (object: unknown) => unknown,
  options: unknown,
): Promise<unknown> {
  const request = requestOf('waitFor', [ref, undefined, options])
  const call = calls.subscribe({ ...request, method: 'waitFor.versions' })
  let note = ''
  let isOver = false
  async function firstMatch(): Promise<unknown> {
    for await (const object of calls.items(call)) {
      note = ''
      try {
        if (isOver || (await predicate(object))) return object
      } catch (error) {
        note = `\nThe predicate threw: ${messageOf(error)}`
      }
    }
    return failure
  }
  // This only ever rejects, and does so even while the predicate hangs.
  const failure = call.result.then(() =>
    calls.session.call({ ...calls.withDeadline(request), method: 'held.read', fields: { call: call.id } }),
  )
  try {
    return await Promise.race([firstMatch(), failure])
  } catch (error) {
    if (!(error instanceof CodedError) || !Object(error.details).object) throw error
    throw new CodedError(
      error.code,
      error.message.replace(/$/m, () => note),
      { details: error.details },
    )
  } finally {
    isOver = true
    await calls.close(call.id)
    call.finish()
  }
}

export function runPlan(calls: Calls, plan: unknown, { onEvent, ...options }: RunOptions = {}): ChaosRun {
  if (Object(options.workload).onWrite) throw notRemote('use workload.onWrite', ownProcessAdvice)
  const call = calls.subscribe(requestOf('chaos.run', [plan, options]))
  const events = createEventStream<ChaosEvent>()
  const reader = events[Symbol.asyncIterator]()
  async function follow(): Promise<ChaosResult> {
    try {
      for await (const event of calls.items<ChaosEvent>(call)) {
        events.push(event)
        onEvent?.(event)
      }
      return await calls.session.call({ method: 'held.read', fields: { call: call.id } })
    } finally {
      events.close()
      await calls.close(call.id)
      call.finish()
    }
  }
  const result = follow()
  result.catch(() => {})
  // An invalid plan or a lost connection must not look like a run without events.
  async function* read(): AsyncGenerator<ChaosEvent> {
    yield* { [Symbol.asyncIterator]: () => reader }
    await result
  }
  return { result, [Symbol.asyncIterator]: read }
}
