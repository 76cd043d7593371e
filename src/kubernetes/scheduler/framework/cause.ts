/** The cause that the scheduler names when it binds a pod, for `troupe why`. */
import type { Cause } from '../../why/explanation.js'
import type { StateKey } from './cycle-state.js'

export const bindCause: StateKey<Cause> = { name: 'BindCause' }
