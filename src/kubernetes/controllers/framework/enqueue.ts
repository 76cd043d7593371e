import type { Informer } from '../../client/informer.js'
import type { ApiObject } from '../../client/resources.js'
import type { ControllerKit } from './controller.js'

/** On each change of an object, queues the keys that its old and new versions map to. */
export function enqueueKeys<T extends ApiObject>(
  { queue }: Pick<ControllerKit, 'queue'>,
  informer: Informer<T>,
  keysOf: (object: T) => readonly string[],
): void {
  const enqueue = (...versions: T[]) => {
    for (const key of new Set(versions.flatMap((object) => keysOf(object)))) queue.add(key)
  }
  informer.addHandler({ add: enqueue, update: enqueue, delete: enqueue })
}
