/** Faults at one write of the operator. The patterns are those of Sieve (OSDI 2022) and src/sim/directed. */
import { CodedError } from '../../base/errors.js'
import type { ClientRequest } from '../requests.js'
import type { WritePoint } from '../types.js'
import type { Fault, Injector, RunControl } from './fault.js'
import { beforeWriteAt, commonWrites, placeFields, selects } from './places.js'

const openings: Readonly<Record<WritePoint['fault'], string>> = {
  'crash-after': 'Crash after',
  'crash-before': 'Crash before',
  'lost-response': 'Lost response to',
  conflict: 'Conflict on',
}

export const writeFault = (fault: WritePoint['fault']): Fault<WritePoint> => ({
  fields: placeFields,
  points: ({ runs }) =>
    commonWrites(runs)
      .filter(({ exchange }) => fault !== 'conflict' || exchange.request.isConditional)
      .map(({ place, text }) => ({ description: `${openings[fault]} ${text}`, point: { fault, ...place } })),
  inject,
})

function inject(point: WritePoint, run: RunControl): Injector {
  const { operator, observer } = run.testbed
  async function drop(message: string, request: ClientRequest): Promise<never> {
    run.acted(message)
    if (point.fault !== 'lost-response') await operator.crash(message, request)
    throw new CodedError('Aborted', message)
  }
  if (point.fault === 'crash-before')
    return beforeWriteAt(point, run, (request) => drop(`Killed the operator before "${request.label}" reached the API server`, request))
  // A 409 without a real write would be unfair: an operator may rely on the watch event that follows a conflict.
  if (point.fault === 'conflict')
    return beforeWriteAt(point, run, async (request) => {
      if (await observer.touch(request)) run.acted('Another client wrote the object first')
    })
  return {
    async afterWrite(request) {
      if (run.writes.filter((write) => selects(point, write))[point.occurrence - 1]?.request !== request) return
      if (point.fault === 'crash-after') await drop('Killed the operator before it received the response', request)
      await drop('Broke the connection instead of sending the response', request)
    },
  }
}
