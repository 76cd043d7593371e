/**
 * Ends a call that keeps sending without a result. The grader's deadline is long, because pauses may double through several faults. A loop
 * of quick retries would fill that time with thousands of steps.
 */
import { CodedError } from '../../base/errors.js'
import { scenarioName } from '../user-actors/definition.js'
import type { Actor, ActorContext } from '../user-actors/types.js'

const sendsMax = 100

/** Makes the handler `method` fail once it has taken both `busyMs` (default 10,000) and 100 messages. It gets one call at a time. */
export function withDeadline(actor: Actor<never> | undefined, method: string, busyMs = 10_000): Actor<never> {
  return async (context, config) => {
    let onSend: (() => void) | undefined
    const counted = (name: string) => {
      const ref = context.actor(name)
      const cast: typeof ref.cast = (...args) => {
        onSend?.()
        ref.cast(...args)
      }
      return { ...ref, cast }
    }
    const handlers = await (actor as Actor<never>)({ ...context, actor: counted as ActorContext['actor'] }, config)
    const handler = handlers?.[method]
    if (typeof handler !== 'function') return handlers
    const limited: typeof handler = (message, from) =>
      new Promise((resolve, reject) => {
        const deadline = context.now() + busyMs
        let sent = 0
        onSend = () => {
          if (++sent > sendsMax && context.now() > deadline)
            reject(new CodedError('Violated', `it did not return within ${busyMs / 1000} virtual seconds and ${sendsMax} messages`))
        }
        Promise.resolve(handler.call(handlers, message, from)).then(resolve, reject)
      })
    // Changed in place, because the other handlers may use `this`. A frozen object keeps only the long deadline.
    Reflect.set(handlers, method, (message: never, from: string) =>
      from === scenarioName ? limited(message, from) : handler.call(handlers, message, from),
    )
    return handlers
  }
}
