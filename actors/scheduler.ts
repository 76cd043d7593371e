/** Worker entry of the scheduler. */
import { runActor } from '../src/kernel/thread/entry.js'
import { schedulerActor } from '../src/kubernetes/scheduler/actor.js'

void runActor(schedulerActor, {
  async postToExtender(...call) {
    const { postToExtender } = await import('../src/kubernetes/scheduler/drivers/extender-http.js')
    const { controlPlaneDialer } = await import('../src/kubernetes/node/network/drivers/dial.js')
    return postToExtender(controlPlaneDialer(), ...call)
  },
})
