import { type Clock, sleep } from '../../../base/clock.js'
import { cacheLimits } from './limits.js'

/** Keeps a long loop from blocking the event loop. Call the result with each object's size, and await it when it returns a promise. */
export function createPacer(clock: Clock): (bytes: number) => Promise<void> | undefined {
  let done = 0
  return (bytes) => {
    done += bytes
    if (done < cacheLimits.turnBytesMax) return undefined
    done = 0
    return sleep(clock, 1)
  }
}
