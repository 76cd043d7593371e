/** Reports the unreadable objects that the server finds at its start. */
import { InvariantError } from '../../../base/assert.js'
import type { RequestScope } from '../resource/request-scope.js'
import type { Planned } from './bootstrap.js'

/** Throws if an object that the cluster needs for its start cannot be decrypted, before anything is written with what may be a wrong key. */
export function checkStoredObjects({ registry, watchCache, context }: RequestScope, system: readonly Planned[]): void {
  for (const { kind, key } of system) {
    const found = watchCache.resource(kind).unreadable.get(key)
    if (found?.step === 'decrypt' && kind.kind !== 'ConfigMap')
      throw new InvariantError(`unable to transform key "${key}": ${found.problem}`)
  }
  for (const { unreadable } of new Set([...registry.kinds()].map((kind) => watchCache.resource(kind)))) {
    const [first] = unreadable.values()
    if (first) context.log.warn('Cannot read stored objects', { count: unreadable.size, first: first.key, error: first.problem })
  }
}
