/** Finds the messages and steps that a system's `hiddenMethods` keep from a reader. */
import { scenarioName } from '../definition.js'
import type { SystemDefinition } from '../types.js'
import { faultsIn } from './choices.js'
import type { Message } from './message.js'
import type { Position } from './model.js'

export const isHiddenMessage = ({ hiddenMethods = [] }: SystemDefinition, { from, to, method }: Message): boolean =>
  (from === scenarioName) !== (to === scenarioName) && hiddenMethods.includes(method)

/** The delivery of a hidden message, or a timer at which the scenario sends only those. A chosen fault is never hidden. */
export function isHiddenStep(definition: SystemDefinition, { choice, events }: Position): boolean {
  if (!choice || faultsIn(choice) > 0) return false
  if (choice.flight) return isHiddenMessage(definition, choice.flight.message)
  const sent = events.flatMap((event) => (event.type === 'sent' ? [event.message] : []))
  return choice.actor === scenarioName && sent.length > 0 && sent.every((message) => isHiddenMessage(definition, message))
}
