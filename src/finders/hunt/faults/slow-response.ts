/** The response to a write arrives only after Kubernetes has reacted to the write, while the operator's watches go on. */

import { sleep } from '../../../base/clock.js'
import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import type { Write } from '../recording.js'
import type { SlowPoint } from '../types.js'
import type { Fault, Injector, RunControl } from './fault.js'
import { commonWrites, placeFields, selects } from './places.js'

/** Below the usual timeouts of clients. */
const delayMsMax = 5_000
const tickMs = 20

export const slowResponse: Fault<SlowPoint> = {
  fields: placeFields,
  effect: 'responses delayed',
  points: ({ runs, testbed }) =>
    commonWrites({ runs, testbed })
      .filter(({ exchange }) => removesLastFinalizer(exchange))
      .map(({ place, text }) => ({ description: `Slow response to ${text}`, point: { fault: 'slow-response', ...place } })),
  inject,
}

const removesLastFinalizer = ({ request, event }: Write): boolean => event.type === 'DELETED' && ['update', 'patch'].includes(request.verb)

const isOwnedBy = ({ metadata }: KubeObject, owner: KubeObject): boolean =>
  metadata.ownerReferences?.some(({ uid }) => uid === owner.metadata.uid) === true

function inject(point: SlowPoint, run: RunControl): Injector {
  let delayed: Write | undefined
  return {
    measure: () => (delayed ? 1 : 0),
    async afterWrite(request) {
      const write = run.writes.findLast((one) => one.request === request)
      if (!write) return
      if (delayed) return checkCreation(write, delayed, run)
      if (run.writes.filter((one) => selects(point, one))[point.occurrence - 1] !== write) return
      run.acted(`Held the response to "${request.label}"`)
      await untilCollected(write, run)
      run.acted('Sent the response')
      delayed = write
    },
  }
}

/** Waits for the garbage collector, and then for its events to reach the operator's caches. */
async function untilCollected({ event }: Write, { testbed: { observer, clock, settings }, signal }: RunControl): Promise<void> {
  const deadline = clock.monotonic() + delayMsMax
  const remains = (object: KubeObject): boolean => isOwnedBy(object, event.object) && !object.metadata.deletionTimestamp
  while (event.type === 'DELETED' && observer.objects().some(remains) && clock.monotonic() < deadline) await sleep(clock, tickMs, signal)
  await sleep(clock, Math.min(settings.settleMs, delayMsMax / 2), signal)
}

/** A process that has finalized an object knows that it is gone. So this is wrong even if the runs without faults do it too. */
function checkCreation({ request, event }: Write, finalizing: Write, run: RunControl): void {
  const { operator } = run.testbed
  const owner = finalizing.event.object
  if (event.type !== 'ADDED' || !removesLastFinalizer(finalizing) || !isOwnedBy(event.object, owner)) return
  if (operator.senderOf(request) !== operator.senderOf(finalizing.request)) return
  run.fail(
    'CreatedAfterFinalizing',
    `The operator created ${describeObject(event.object)} for ${describeObject(owner)} after it had removed that owner's last finalizer`,
  )
}
