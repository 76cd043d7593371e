/** A store that has reached its quota refuses creates and updates. Reads, watches and deletes still work, and the server must still start. */
import { ApiError } from '../../api/meta/status.js'
import { codeOf } from '../../base/errors.js'

/** etcd's message, which kube-apiserver passes on. */
const message = 'etcdserver: mvcc: database space exceeded'

export const noSpace = (): ApiError => new ApiError(500, '', message)

/** For Promise.catch(): rethrows every other error. */
export function ignoreNoSpace(error: unknown): undefined {
  if (codeOf(error) !== 'NoSpace' && !(error instanceof ApiError && error.status.message === message)) throw error
}
