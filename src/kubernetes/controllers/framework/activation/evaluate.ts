/** Evaluates a trigger as its objects change. */
import { type ApiObject, keyOf, type ResourceType } from '../../../client/resources.js'
import type { Collections } from './collections.js'
import { type CountTrigger, fingerprint, type Hint, type ObjectTrigger, readsOnlyMetadata, type Trigger } from './trigger.js'

export interface TriggerTarget {
  fire(): void
  /** Called for an onChange trigger after each list, which may hide changes. */
  mayHaveChanged(resource: ResourceType): void
}

/** Whether the trigger keeps its controller active. Undefined until its objects have been listed. */
export type Holds = () => boolean | undefined

export function evaluate(trigger: Trigger, collections: Collections, target: TriggerTarget): Holds {
  if ('moreThan' in trigger) return evaluateCount(trigger, collections, target)
  return evaluateObjects(trigger, collections, target)
}

/** Objects that a list finds are ignored: their work is done, or the controller's triggers show it. */
export function followHint(hint: Hint, collections: Collections, target: TriggerTarget): void {
  let matching = new Set<string>()
  const matches = (object: ApiObject): boolean => fingerprint(hint, object) !== undefined
  collections.observe(hint, {
    needsWholeObjects: !readsOnlyMetadata(hint),
    listed(items) {
      matching = new Set(items.filter(matches).map(keyOf))
    },
    changed(key, object) {
      if (!object || !matches(object)) {
        matching.delete(key)
        return
      }
      if (!matching.has(key)) target.fire()
      matching.add(key)
    },
  })
}

function evaluateObjects(trigger: ObjectTrigger, collections: Collections, target: TriggerTarget): Holds {
  const { resource, onChange, absentFrom } = trigger
  const fingerprints = new Map<string, string>()
  const counts = (value: string | undefined): boolean => value !== undefined && (!referenced || referenced.keys?.has(value) === false)
  const holds = (): boolean => !onChange && [...fingerprints.values()].some(counts)
  const fireIfHeld = (): void => {
    if (holds()) target.fire()
  }
  /** Returns whether the change matters. */
  const update = (key: string, object: ApiObject | undefined): boolean => {
    const before = fingerprints.get(key)
    const now = object && fingerprint(trigger, object)
    if (now === before) return false
    if (now === undefined) fingerprints.delete(key)
    else fingerprints.set(key, now)
    return counts(before) || counts(now)
  }
  const own = collections.observe(trigger, {
    needsWholeObjects: !readsOnlyMetadata(trigger),
    listed(items) {
      fingerprints.clear()
      for (const object of items) update(keyOf(object), object)
      if (onChange) target.mayHaveChanged(resource)
      else fireIfHeld()
    },
    changed: (key, object) => update(key, object) && target.fire(),
  })
  const referenced =
    absentFrom && collections.observe({ resource: absentFrom }, { listed: fireIfHeld, changed: (_, object) => object ?? fireIfHeld() })
  return () => own.keys && holds()
}

function evaluateCount(trigger: CountTrigger, collections: Collections, target: TriggerTarget): Holds {
  const holds: Holds = () => own.keys && own.keys.size > trigger.moreThan
  const changed = (): void => {
    if (holds()) target.fire()
  }
  const own = collections.observe(trigger, { listed: changed, changed })
  return holds
}
