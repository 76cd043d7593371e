/** Implements the SpareTime port with Node's event loop. */
import { performance as eventLoop } from 'node:perf_hooks'
import { setImmediate, setTimeout } from 'node:timers/promises'
import { afterStreams } from '../../http/drivers/send-response.js'
import type { SpareTime } from '../ports/spare-time.js'

/** Steps begin after the thread has been idle for this long. A shorter pause is often a client between two requests. */
const quietMs = 50
/** Between two steps, a much shorter pause shows whether requests have arrived. */
const probeMs = 2
/** A pause counts as idle if the thread worked for less than this and no request arrived. */
const activeMsMax = 1

async function staysIdle(ms: number): Promise<boolean> {
  const before = eventLoop.eventLoopUtilization()
  await setTimeout(ms, undefined, { ref: false })
  return eventLoop.eventLoopUtilization(before).active < activeMsMax
}

/** After a long step, other requests get a pause of this share of it: each of them needs several turns of the event loop. */
const pauseShare = 0.1
/** Resolves after the step of the latest caller of giveWay(), and the pause that follows it. */
let lastStep: Promise<void> = Promise.resolve()

async function pauseAfterStep(): Promise<void> {
  const startedAt = eventLoop.now()
  await setImmediate()
  const pauseMs = (eventLoop.now() - startedAt) * pauseShare
  if (pauseMs >= 1) await setTimeout(pauseMs)
}

export const spareTime: SpareTime = {
  async afterResponses() {
    await afterStreams()
    await setImmediate()
  },
  giveWay() {
    const turn = lastStep.then(() => setImmediate())
    lastStep = turn.then(pauseAfterStep)
    return turn
  },
  async runWhileIdle(steps, signal, countRequests) {
    for (let isIdle = false; ;) {
      const requests = countRequests()
      if (isIdle && (await steps.next()).done) return
      // Let the callbacks that the step has queued run first, so that they do not make the thread look busy.
      if (isIdle) await setImmediate()
      isIdle = (await staysIdle(isIdle ? probeMs : quietMs)) && countRequests() === requests
      if (signal.aborted) {
        await steps.return?.()
        return
      }
    }
  },
}
