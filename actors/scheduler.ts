/** Worker entry of the scheduler. */
import { runActor } from '../src/kernel/thread/entry.js'
import { schedulerActor } from '../src/scheduler/actor.js'
import type { ExtenderTransport } from '../src/scheduler/extenders/extender.js'

let transport: Promise<ExtenderTransport> | undefined

async function loadTransport(): Promise<ExtenderTransport> {
  const { createExtenderTransport } = await import('../src/scheduler/drivers/extender-http.js')
  const { controlPlaneDialer } = await import('../src/node/network/drivers/dial.js')
  return createExtenderTransport(controlPlaneDialer())
}

void runActor(schedulerActor, {
  postToExtender: async (...call) => {
    transport ??= loadTransport()
    return (await transport)(...call)
  },
})
