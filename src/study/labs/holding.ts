/** Helpers for the searches that delay chosen events: stragglers.ts and systematic.ts. */
import type { Choice } from '../user-actors/model/choices.js'
import { isOption } from '../user-actors/model/message.js'
import type { Position } from '../user-actors/model/model.js'
import type { Flight } from '../user-actors/model/world.js'

/** A key that identifies a message while it is in flight. All options of one `choose()` share a key. */
export const flightKey = ({ message, serial, isCopy }: Flight): string =>
  isOption(message) ? `option ${message.id}` : isCopy ? `copy ${serial}` : `${serial}`

/** A key that identifies the event that a choice would cause. */
export const eventKey = ({ id, flight }: Choice): string => (flight ? flightKey(flight) : id)

/**
 * Whether the choice advances the run, instead of injecting a fault. Reorders and delays count as progress, although they use the fault
 * budget, because they are how a run continues past a held message.
 */
export const isProgress = ({ cost }: Choice): boolean => !cost || cost === 'reorders' || cost === 'delays'

export const isImmediate = ({ at }: Choice, { world }: Position): boolean => at === world.now

export const isChosenByScenario = ({ flight }: Choice): boolean => flight !== undefined && isOption(flight.message)
