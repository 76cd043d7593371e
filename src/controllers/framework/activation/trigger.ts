/** A trigger describes, as data, objects that give a controller work. Each controller's definition.ts lists its triggers. */
import type { ListOptions } from '../../../client/client.js'
import type { ApiObject, ResourceType } from '../../../client/resources.js'

export interface Trigger {
  readonly resource: ResourceType
  /** Evaluated by the API server. Triggers with the same resource and selection share one watch. */
  readonly select?: Pick<ListOptions, 'namespace' | 'labelSelector' | 'fieldSelector'>
  /** Only objects with a value at this path. Fields are separated by dots, and a list stands for each of its items. */
  readonly has?: string
  /** With `has`: only this value. */
  readonly equals?: string
  /**
   * Without it, the controller stays active while a matching object exists. With it, the controller is activated when a matching
   * object appears, disappears or changes at this path, and may go dormant again while the object exists.
   */
  readonly onChange?: string
}

function valuesAt(object: ApiObject, path: string): unknown[] {
  let values: unknown[] = [object]
  for (const field of path.split('.')) {
    const next: unknown[] = []
    for (const value of values) {
      const found = (value as Record<string, unknown> | null)?.[field] ?? []
      if (!Array.isArray(found)) next.push(found)
      else for (const item of found) next.push(item)
    }
    values = next
  }
  return values
}

/** What a trigger remembers of an object; undefined when the object does not match. */
export function fingerprint({ has, equals, onChange }: Trigger, object: ApiObject): string | undefined {
  if (has && !valuesAt(object, has).some((value) => equals === undefined || value === equals)) return undefined
  return onChange ? JSON.stringify(valuesAt(object, onChange)) : ''
}

export function readsOnlyMetadata({ has, onChange }: Trigger): boolean {
  return [has, onChange].every((path) => path === undefined || path.startsWith('metadata.'))
}
