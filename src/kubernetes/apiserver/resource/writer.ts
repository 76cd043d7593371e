/** Tells from a request who is writing. */
import type { ApiCall, Sender } from '../pipeline/request.js'

/** See internal-call.ts. */
export const isInternal = ({ method }: ApiCall): boolean => method === ''

/**
 * The `external` role relays an operator's requests, and the `cluster` role sends a user's own. In the simulator, users' controllers have
 * the `cluster` role too, under their own names.
 */
export const actsForUser = ({ role, name, cause }: Sender): boolean =>
  role === 'external' || (role === 'cluster' && (name === 'cluster' || !cause))

/** The name of the actor, or of an outside client's program. */
export function writerOf(call: ApiCall): string {
  const { sender } = call
  if (isInternal(call)) return 'apiserver'
  if (sender && (sender.role === 'external' || !actsForUser(sender))) return sender.name
  return /^[^\s/]{1,64}/.exec(call.headers['user-agent'] ?? '')?.[0] ?? 'client'
}

/** Such writes are the most frequent, and never count as a fight over a field. */
export const isOwnStatusWrite = ({ sender, target }: ApiCall): boolean =>
  sender !== undefined && !actsForUser(sender) && target.type === 'resource' && target.subresource?.name === 'status'
