/** A store that has reached its quota refuses creates and updates. Reads, watches and deletes still work, and the server must still start. */

import { codeOf } from '../../../base/errors.js'
import { limits } from '../../../base/limits.js'
import { ApiError } from '../../api/meta/status.js'

/** etcd's message, which kube-apiserver passes on. */
const message = 'etcdserver: mvcc: database space exceeded'

export const noSpace = (): ApiError => new ApiError(500, '', message)

export const tooManyObjects = (): ApiError =>
  new ApiError(500, '', `${message}: the cluster has reached its limit of ${limits.objectsMax} objects; delete some to create more`)

/** For Promise.catch(): rethrows every other error. */
export function ignoreNoSpace(error: unknown): undefined {
  if (codeOf(error) !== 'NoSpace' && !(error instanceof ApiError && error.message.startsWith(message))) throw error
}
