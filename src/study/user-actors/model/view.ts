/** Describes choices, messages and actors for a reader. */

import { unreachable } from '../../../base/assert.js'
import { encodeValue, inlineValue, shorten, stateCharsMax } from '../../../kernel/trace/value.js'
import { unpack } from '../packing.js'
import type { SystemDefinition } from '../types.js'
import { canonical } from '../values.js'
import { type Choice, isBetweenActors, isCut } from './choices.js'
import { hiddenChanges, isHiddenChoice, isHiddenMessage, splitValues } from './hidden.js'
import { isOption, type Message } from './message.js'
import { type Position, pathTo } from './model.js'
import { ownSites } from './own-timers.js'
import type { Effect } from './process.js'
import type { ActorView, ChoiceView, MessageView, ModelRun } from './protocol.js'
import { visibleOf } from './transition.js'
import type { World } from './world.js'

const valueCharsMax = 120

export function messageView(message: Message): MessageView {
  const { from, to, type, method } = message
  const value = unpack(message.payload)
  return { from, to, type, method, value: value === undefined ? '' : encodeValue(value) }
}

function messageText(message: Message): string {
  const { type, method, value } = messageView(message)
  const shown = shorten(value && inlineValue(value), valueCharsMax)
  const what = type === 'result' ? `the reply to ${method}` : type === 'failure' ? `the failure of ${method}` : method
  return shown === '' ? what : `${what} (${shown})`
}

function actionText({ type, at, cost, actor, flight, side = [] }: Choice, { now, slots }: World): string {
  const message = flight ? `${messageText(flight.message)} from ${flight.message.from} to ${actor}` : ''
  const when = at > now ? ` at ${at} ms${cost === 'delays' ? ', delaying the messages in flight' : ''}` : ''
  switch (type) {
    case 'deliver': {
      if (flight && isOption(flight.message)) return `Choose: ${flight.message.payload}`
      const isDown = !slots.find(({ name }) => name === actor)?.local
      return `Deliver ${message}${when}${cost === 'reorders' ? ', out of order' : ''}${isDown ? ', which is down' : ''}`
    }
    case 'drop':
      return `Drop ${message}`
    case 'duplicate':
      return `Duplicate ${message}`
    case 'timer':
      if (slots.find(({ name }) => name === actor)?.timers[0]?.site === ownSites.failedCall)
        return `Fail the call of ${actor} to an actor that is down${when}`
      return `Fire the timer of ${actor}${when}`
    case 'crash':
      return `Crash ${actor}`
    case 'restart':
      return `Restart ${actor}${when}`
    case 'partition':
      return `Partition ${side.join(', ')} from the others`
    case 'heal':
      return 'Heal the partition'
    case 'end':
      return `End the faults${when}`
    case 'extend':
      return 'Allow faults until the next timer'
    default:
      return unreachable(type)
  }
}

function effectText(effect: Effect | undefined): string {
  if (effect?.type !== 'send') return 'storing'
  const { type, method, to } = effect.message
  return type === 'result' || type === 'failure' ? `replying to ${to}` : `sending ${method} to ${to}`
}

/** `visible` has the stores and sends of the step, which describe a crash in its middle. */
export function choiceView(choice: Choice, world: World, visible: readonly Effect[] = []): ChoiceView {
  const { id, type, actor, flight, cut } = choice
  const crashPoint = cut ? `after ${effectText(visible[cut - 1])}, before ${effectText(visible[cut])}` : ''
  const cost = cut ? 'crashes' : choice.cost
  return {
    id,
    type: type === 'end' || type === 'extend' ? 'timer' : type,
    text: `${actionText(choice, world)}${crashPoint && `; crash ${actor} ${crashPoint}`}`,
    ...(crashPoint && { crashPoint }),
    ...(actor !== undefined && { actor }),
    ...(flight && { message: world.network.indexOf(flight) }),
    ...(cost && { cost }),
  }
}

/** choiceView(), without the text of a hidden step. */
export function readerView(definition: SystemDefinition, choice: Choice, world: World, visible?: readonly Effect[]): ChoiceView {
  const view = choiceView(choice, world, visible)
  return isHiddenChoice(definition, choice) ? { ...view, text: `The scenario goes on at ${choice.at} ms`, isHidden: true } : view
}

export const stepViews = (definition: SystemDefinition, end: Position): ChoiceView[] =>
  pathTo(end).flatMap((position): ChoiceView[] => {
    const { previous, choice, step } = position
    if (!previous || !choice) return []
    const view = readerView(definition, choice, previous.world, visibleOf(step))
    const changes = hiddenChanges(definition, position).map(({ actor, text }) => `${actor} ${text}`)
    return [{ ...view, text: [view.text, ...changes].join('; ') }]
  })

export const flightViews = (definition: SystemDefinition, { network }: World): MessageView[] =>
  network.map(({ message }) => ({ ...messageView(message), ...(isHiddenMessage(definition, message) && { isHidden: true }) }))

/** What the network did in the last step, and its partitions. */
export function networkView({ world, choice, events }: Position): Pick<ModelRun, 'lastMessage' | 'lost' | 'cuts'> {
  const names = world.slots.slice(0, -1).map(({ name }) => name)
  const inFlight = new Set(world.network.map(({ serial }) => serial))
  const gone = events.flatMap((event) => (event.type === 'sent' && !inFlight.has(event.serial) ? [event.message] : []))
  return {
    ...(choice?.flight && isBetweenActors(choice.flight.message) && { lastMessage: messageView(choice.flight.message) }),
    lost: gone.filter((message) => message.type === 'cast' && isBetweenActors(message)).map(messageView),
    cuts: names.flatMap((from) => names.filter((to) => isCut(world, { type: 'cast', from, to })).map((to) => [from, to] as const)),
  }
}

export function actorViews(definition: SystemDefinition, { world, previous }: Position): ActorView[] {
  const asJson = (values: object): ActorView['state'] => JSON.parse(encodeValue(values, stateCharsMax))
  return world.slots.slice(0, -1).map(({ name, local, snapshot: { values } }, index) => {
    const before = previous?.world.slots[index]?.snapshot.values ?? values
    const { shown, hidden } = splitValues(definition, values)
    const changed = Object.keys(shown).filter((key) => canonical(shown[key]) !== canonical(before[key]))
    return { name, up: local !== undefined, state: asJson(shown), changed, ...(hidden && { hiddenState: asJson(hidden) }) }
  })
}
