/** Faults at one write of the operator. The patterns are those of Sieve (OSDI 2022) and src/sim/directed. */
import { CodedError } from '../../base/errors.js'
import type { ClientRequest } from '../requests.js'
import type { WritePoint } from '../types.js'
import type { Fault, Injector, RunControl } from './fault.js'
import { beforeWriteAt, commonWrites, placeFields, selects } from './places.js'

const kinds: Readonly<Record<WritePoint['fault'], { readonly opening: string; readonly effect: string }>> = {
  'crash-after': { opening: 'Crash after', effect: 'processes killed' },
  'crash-before': { opening: 'Crash before', effect: 'processes killed' },
  'lost-response': { opening: 'Lost response to', effect: 'responses dropped' },
  conflict: { opening: 'Conflict on', effect: 'writes refused with 409' },
}

export const writeFault = (fault: WritePoint['fault']): Fault<WritePoint> => ({
  fields: placeFields,
  effect: kinds[fault].effect,
  points: ({ runs, testbed }) =>
    commonWrites({ runs, testbed })
      .filter(({ exchange }) => fault !== 'conflict' || exchange.request.isConditional)
      .map(({ place, text }) => ({ description: `${kinds[fault].opening} ${text}`, point: { fault, ...place } })),
  inject: fault === 'conflict' ? injectConflict : injectDrop,
})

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
    run.acted(message)
    if (point.fault === 'lost-response') run.noteError(request)
    effects = point.fault === 'lost-response' ? 1 : await run.testbed.operator.crash(message, request)
    throw new CodedError('Aborted', message)
  }
  if (point.fault === 'crash-before')
    return {
      measure,
      ...beforeWriteAt(point, run, (request) => drop(`Killed the operator before "${request.label}" reached the API server`, request)),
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
