/** Ends the set-up of a pod that is no longer wanted. A pod can name 100,000 objects, and reading them all would hold up its deletion. */
import { ConfigError } from '../../api/pods/config-error.js'

/** An ordinary pod's set-up runs to its end, so that its deletion causes no failure event. */
const stepsAlwaysTaken = 100

/** Returns a function to call before each step. It throws a ConfigError if the work is long and `isAbandoned` holds. */
export function abandonmentCheck(isAbandoned: () => boolean): () => void {
  let steps = 0
  return () => {
    if (++steps > stepsAlwaysTaken && isAbandoned()) throw new ConfigError('the pod is terminating')
  }
}
