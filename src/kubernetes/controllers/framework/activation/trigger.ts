/** A trigger describes, as data, objects that give a controller work. Each controller's definition.ts lists its triggers. */
import type { KubernetesVersion } from '../../../../base/kubernetes-version.js'
import type { ListOptions } from '../../../client/client.js'
import type { ApiObject, ResourceType } from '../../../client/resources.js'

export interface Watched {
  readonly resource: ResourceType
  /** The first release that serves the resource by default, unless all do. */
  readonly since?: KubernetesVersion
  /** Evaluated by the API server. Triggers with the same resource and selection share one watch. */
  readonly select?: Pick<ListOptions, 'namespace' | 'labelSelector' | 'fieldSelector'>
}

export interface ObjectTrigger extends Watched {
  /** Only objects with a value at this path. Fields are separated by dots, and a list stands for each of its items. */
  readonly has?: string
  /** With `has`: only this value. */
  readonly equals?: string
  /** With `has`: only while no object of this cluster-scoped resource has that value as its name. */
  readonly absentFrom?: ResourceType
  /** Only objects that lack this annotation, or have another value for it. */
  readonly unlessAnnotated?: readonly [key: string, value: string]
  /**
   * Without it, the controller stays active while a matching object exists. With it, the controller is activated when a matching
   * object appears, disappears or changes at this path, and may go dormant again while the object exists.
   */
  readonly onChange?: string
}

/** Keeps the controller active while there are more than this many objects. */
export interface CountTrigger extends Watched {
  readonly moreThan: number
}

export type Trigger = ObjectTrigger | CountTrigger

/**
 * Objects from which another controller will soon make work for this one. A new match activates the controller, so that the two start
 * together, but does not keep it active. Only speed depends on a hint.
 */
export type Hint = Pick<ObjectTrigger, 'resource' | 'has'>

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
export function fingerprint({ has, equals, absentFrom, unlessAnnotated, onChange }: ObjectTrigger, object: ApiObject): string | undefined {
  if (unlessAnnotated && object.metadata.annotations?.[unlessAnnotated[0]] === unlessAnnotated[1]) return undefined
  const found = has && valuesAt(object, has).find((value) => equals === undefined || value === equals)
  if (has && found === undefined) return undefined
  if (absentFrom) return String(found)
  return onChange ? JSON.stringify(valuesAt(object, onChange)) : ''
}

export function readsOnlyMetadata({ has, onChange }: ObjectTrigger): boolean {
  return [has, onChange].every((path) => path === undefined || path.startsWith('metadata.'))
}
