/** Finds the messages, steps and values that a system's `hiddenMethods` and `hiddenValues` keep from a reader. */
import { scenarioName } from '../definition.js'
import type { States, SystemDefinition } from '../types.js'
import { canonical } from '../values.js'
import { type Choice, faultsIn } from './choices.js'
import type { Message } from './message.js'
import type { Position } from './model.js'

export const isHiddenMessage = ({ hiddenMethods = [] }: SystemDefinition, { from, to, method }: Message): boolean =>
  (from === scenarioName) !== (to === scenarioName) && hiddenMethods.includes(method)

/** The delivery of a hidden message, or a timer of the scenario in a system that has `hiddenMethods`. A chosen fault is never hidden. */
export function isHiddenChoice(definition: SystemDefinition, choice: Choice): boolean {
  if (faultsIn(choice) > 0 || !definition.hiddenMethods) return false
  return choice.flight ? isHiddenMessage(definition, choice.flight.message) : choice.actor === scenarioName
}

export const isHiddenKey = ({ hiddenValues = {} }: SystemDefinition, key: string | undefined): boolean =>
  key !== undefined && Object.hasOwn(hiddenValues, key)

type Values = States[string]

export function splitValues(definition: SystemDefinition, values: Values): { readonly shown: Values; readonly hidden?: Values } {
  const entries = Object.entries(values)
  const hidden = entries.filter(([key]) => isHiddenKey(definition, key))
  if (hidden.length === 0) return { shown: values }
  return { shown: Object.fromEntries(entries.filter(([key]) => !isHiddenKey(definition, key))), hidden: Object.fromEntries(hidden) }
}

/** Returns the texts that the system's `hiddenValues` functions give for the hidden values that the last step changed. */
export function hiddenChanges({ hiddenValues = {} }: SystemDefinition, { world, previous }: Position): { actor: string; text: string }[] {
  return world.slots.flatMap(({ name: actor, snapshot }, index) => {
    const earlier = previous?.world.slots[index]?.snapshot
    if (earlier === snapshot) return []
    return Object.entries(hiddenValues).flatMap(([key, describe]) => {
      const before = earlier?.values[key]
      const after = snapshot.values[key]
      const text = describe !== true && canonical(before) !== canonical(after) && describe(before, after, actor)
      return text ? [{ actor, text }] : []
    })
  })
}
