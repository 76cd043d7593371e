/** Implements the SpareTime port with Node's event loop. */
import { performance as eventLoop } from 'node:perf_hooks'
import { setImmediate, setTimeout } from 'node:timers/promises'
import { afterStreams } from '../../http/drivers/send-response.js'
import type { SpareTime } from '../ports/spare-time.js'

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
}
