import { codeOf } from '../../base/errors.js'
import { isInRejectionScope } from '../../base/platform/rejection-scope.js'

/**
 * For a thread that only steps through simulations. Going back ends a simulation in the middle of its scenario, which rejects the calls that
 * the scenario has started and not yet awaited. Any other unhandled rejection outside a user's actor system still ends the thread.
 */
export function ignoreAbandonedCalls(): void {
  process.on('unhandledRejection', (error) => {
    if (!isInRejectionScope() && !['ActorDown', 'ActorNotRunning', 'Cancelled'].includes(codeOf(error) ?? '')) throw error
  })
}
