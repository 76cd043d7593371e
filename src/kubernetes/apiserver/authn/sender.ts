/**
 * Authenticates actor messages by the sender's address. A controller acts as the service account that kube-controller-manager uses for it,
 * because the bootstrap roles are bound to those accounts.
 */

import type { Address } from '../../../kernel/address.js'
import { authenticatedGroup } from '../../api/meta/authenticated-user.js'
import { controllersGroup } from '../authz/component-rbac.js'
import type { User } from '../pipeline/request.js'
import { type ControllerAccount, userOfActor } from '../protocol.js'

export function userOfSender({ role, name }: Address, controllers: readonly ControllerAccount[]): User {
  if (role !== 'controller' && role !== 'addon') return userOfActor(role, name)
  const { user, serviceAccount = name } = (role === 'controller' && controllers.find((one) => one.name === name)) || {}
  if (user) return { name: user, groups: [authenticatedGroup] }
  const { name: account, groups } = userOfActor(role, serviceAccount)
  return { name: account, groups: [...groups, controllersGroup] }
}
