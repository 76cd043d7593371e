/** Deletes bootstrap tokens that have expired (pkg/controller/bootstrap/tokencleaner.go). */

import { secrets } from '../../client/resources.js'
import { ignoreNotFound } from '../../client/status-error.js'
import { tokenLeftMs, watchBootstrapTokens } from '../framework/bootstrap-tokens.js'
import { type Controller, enqueueSelf } from '../framework/controller.js'
import { tokenCleanerDefinition } from './definition.js'

export const tokenCleanerController: Controller = {
  name: tokenCleanerDefinition.name,
  workers: 1,
  start(kit) {
    const tokens = watchBootstrapTokens(kit)
    tokens.addHandler(enqueueSelf(kit.queue))
    return async (key, kit) => {
      const token = tokens.cache.get(key)
      const left = token ? tokenLeftMs(token, kit.now()) : Number.POSITIVE_INFINITY
      if (left === Number.POSITIVE_INFINITY) return undefined
      if (left > 0) return { requeueAfterMs: left }
      const { name = '', namespace = '', uid } = token?.metadata ?? {}
      await kit.client.delete(secrets, name, { namespace, preconditions: uid ? { uid } : {} }).catch(ignoreNotFound)
      return undefined
    }
  },
}
