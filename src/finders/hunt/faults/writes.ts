/** Faults at one write of the operator. The patterns are those of Sieve (OSDI 2022) and src/cluster/sim/directed. */
import { CodedError } from '../../../base/errors.js'
import type { Write } from '../recording.js'
import type { ClientRequest } from '../requests.js'
import type { WritePoint } from '../types.js'
import type { Fault, Injector, RunControl } from './fault.js'
import { beforeWriteAt, commonWrites, placeFields, selects } from './places.js'
import { makeChangesThrough, untilDeletion } from './until-deletion.js'

const kinds: Readonly<Record<WritePoint['fault'], { readonly opening: string; readonly effect: string }>> = {
  'crash-after': { opening: 'Crash after', effect: 'processes killed' },
  'crash-before': { opening: 'Crash before', effect: 'processes killed' },
  'lost-response': { opening: 'Lost response to', effect: 'responses dropped' },
  conflict: { opening: 'Conflict on', effect: 'writes refused with 409' },
}

export const writeFault = (fault: WritePoint['fault']): Fault<WritePoint> => ({
  fields: placeFields,
  effect: kinds[fault].effect,
  points: (learned) =>
    commonWrites(learned)
      .filter(({ exchange }) => fault !== 'conflict' || exchange.request.isConditional)
      .flatMap(({ place, text, exchange }) => {
        const description = `${kinds[fault].opening} ${text}`
        const point = { fault, ...place }
        const lasting = fault === 'crash-before' && addsFinalizer(exchange) ? untilDeletion(learned, description, point) : []
        return [{ description, point }, ...lasting]
      }),
  inject: fault === 'conflict' ? injectConflict : injectDrop,
})

const addsFinalizer = ({ event: { object, previous } }: Write): boolean =>
  previous !== undefined && (object.metadata.finalizers?.length ?? 0) > (previous.metadata.finalizers?.length ?? 0)

/** A 409 without a real write would be unfair: an operator may rely on the watch event that follows a conflict. */
function injectConflict(point: WritePoint, run: RunControl): Injector {
  let overtaken: ClientRequest | undefined
  let refused = 0
  const hooks = beforeWriteAt(point, run, async (request) => {
    if (!(await run.testbed.observer.touch(request))) return
    overtaken = request
    run.acted('Another client wrote the object first')
  })
  return {
    ...hooks,
    measure: () => refused,
    afterWrite(request, status) {
      if (request === overtaken && status === 409) {
        refused++
        run.noteError(request)
      }
      return hooks.afterWrite(request)
    },
  }
}

function injectDrop(point: WritePoint, run: RunControl): Injector {
  let effects = 0
  const measure = (): number => effects
  async function drop(message: string, request: ClientRequest): Promise<never> {
    await makeChangesThrough(point, run)
    run.acted(message)
    if (point.fault === 'lost-response') run.noteError(request)
    effects = point.fault === 'lost-response' ? 1 : await run.testbed.operator.crash(message, request)
    throw new CodedError('Aborted', message)
  }
  if (point.fault === 'crash-before') {
    let crashing: Promise<never> | undefined
    const hooks = beforeWriteAt(point, run, (request) => {
      const dropped = drop(`Killed the operator before "${request.label}" reached the API server`, request)
      if (point.through !== undefined) crashing = dropped.finally(() => (crashing = undefined))
      return crashing ?? dropped
    })
    // While the crash waits for a deletion, the operator's other writes must not get ahead of the one that is held.
    return { measure, ...hooks, beforeWrite: (request) => crashing ?? hooks.beforeWrite(request) }
  }
  return {
    measure,
    async afterWrite(request) {
      if (run.writes.filter((write) => selects(point, write))[point.occurrence - 1]?.request !== request) return
      if (point.fault === 'crash-after') await drop('Killed the operator before it received the response', request)
      await drop('Broke the connection instead of sending the response', request)
    },
  }
}
