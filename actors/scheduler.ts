/** Worker entry of the scheduler. */
import { runActor } from '../src/kernel/thread/entry.js'
import { schedulerActor } from '../src/scheduler/actor.js'

void runActor(schedulerActor, {
  postToExtender: async (...call) => (await import('../src/scheduler/drivers/extender-http.js')).postToExtender(...call),
})
