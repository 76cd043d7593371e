/** Gives a test the Injection that a plan's verdict is built on. */
import { PodInjection } from '../../../src/faults/pods/pod-injection.js'

export async function injectPodFault({ chaos }, fault: object): Promise<PodInjection> {
  const { start } = PodInjection.prototype
  let injection: PodInjection | undefined
  PodInjection.prototype.start = function () {
    injection = this
    start.call(this)
  }
  await chaos.inject(fault).finally(() => Object.assign(PodInjection.prototype, { start }))
  return injection
}
