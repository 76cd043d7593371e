/** Turns the positions of a run into a trace and a hash. */
import type { LogRecord } from '../../../base/log.js'
import { createTraceHash, epochMs } from '../../../cluster/sim/timeline.js'
import type { TraceRecorder } from '../../../kernel/trace/recorder.js'
import { encodeValue, stateCharsMax } from '../../../kernel/trace/value.js'
import { role, scenarioName } from '../definition.js'
import type { SystemDefinition } from '../types.js'
import { canonical } from '../values.js'
import { hiddenChanges, isHiddenChoice, isHiddenMessage, splitValues } from './hidden.js'
import type { Message } from './message.js'
import { type Position, pathTo } from './model.js'
import type { ModelEvent } from './transition.js'
import { messageView } from './view.js'

/** Covers every step, message and state. It is built from text, so it is the same in a browser. */
export function hashOf(position: Position): string {
  const hash = createTraceHash()
  for (const { world, previous, choice, events } of pathTo(position)) {
    hash.add(world.now, choice?.id ?? '')
    for (const event of events) if (event.type === 'sent') hash.add(world.now, event.message.key)
    for (const [i, { snapshot }] of world.slots.entries())
      if (snapshot.text !== previous?.world.slots[i]?.snapshot.text) hash.add(i, snapshot.text)
  }
  return hash.text()
}

export function logOf(position: Position): LogRecord[] {
  return pathTo(position).flatMap(({ world, events }) =>
    events.flatMap((event) => (event.type === 'log' ? [{ ...event.record, at: epochMs + Math.floor(world.now) }] : [])),
  )
}

interface Lane {
  readonly slot: number
  incarnation: number
  clock: readonly number[]
  /** The text of the last recorded state. */
  state: string
}

/** Returns a function that records the positions of one run, which it must get in order. */
export function createPathRecorder(definition: SystemDefinition, recorder: TraceRecorder): (position: Position) => void {
  const lanes = new Map<string, Lane>()
  const sends = new Map<number, { readonly clock: readonly number[]; readonly count: number }>()
  // Steps take no time. A microsecond for each event keeps their order in viewers that sort by time.
  let at = 0
  const laneOf = (name: string): Lane => lanes.get(name) as Lane
  const placeOf = (name: string) => ({ address: { role, name, incarnation: laneOf(name).incarnation }, slot: laneOf(name).slot })

  function recordMessage(direction: 'sent' | 'received', message: Message, serial: number): void {
    if (isHiddenMessage(definition, message)) return
    const [name, peer] = direction === 'sent' ? [message.from, message.to] : [message.to, message.from]
    const lane = laneOf(name)
    const send = direction === 'received' ? sends.get(serial) : undefined
    const clock = lane.clock.map((own, slot) => Math.max(own, send?.clock[slot] ?? 0) + (slot === lane.slot ? 1 : 0))
    const count = clock[lane.slot] as number
    lane.clock = clock
    if (direction === 'sent') sends.set(serial, { clock, count })
    const { type, method, value } = messageView(message)
    const request = `${type === 'call' ? message.from : message.to}:${message.incarnation * 1e6 + message.id}`
    const kind = type === 'cast' || type === 'monitor' ? ({ type: 'cast' } as const) : { type, id: message.id, request }
    const event = { at, direction, peer, method, count, clock, ...kind, ...(value && { value }), ...(send && { sent: send.count }) }
    recorder.stage({ type: 'messages', ...placeOf(name), events: [event] })
  }

  function record(event: ModelEvent): void {
    if ('message' in event) return recordMessage(event.type, event.message, event.serial)
    if (event.type === 'note' || event.type === 'fault') return recorder.mark(event.type, at, event.actor, event.detail)
    if (event.type === 'ended') return recorder.stage({ type: 'ended', ...placeOf(event.actor), at, reason: event.reason })
    if (event.type !== 'started') return
    laneOf(event.actor).incarnation = event.incarnation
    recorder.stage({ type: 'started', ...placeOf(event.actor), at })
  }

  return (position) => {
    const { world, events, choice, verdict } = position
    for (const [slot, { name }] of world.slots.entries())
      if (!lanes.has(name)) lanes.set(name, { slot, incarnation: 1, clock: world.slots.map(() => 0), state: '' })
    at = Math.max(world.now, at + 0.001)
    const isHidden = choice !== undefined && isHiddenChoice(definition, choice)
    for (const event of events) if (event.type !== 'note' || !isHidden) record(event)
    for (const { actor, text } of hiddenChanges(definition, position)) recorder.mark('note', at, actor, text)
    for (const { name, snapshot } of world.slots.slice(0, -1)) {
      const { shown, hidden } = splitValues(definition, snapshot.values)
      const text = hidden ? canonical(shown) : snapshot.text
      if (laneOf(name).state !== text) recorder.state(at, name, encodeValue(shown, stateCharsMax))
      laneOf(name).state = text
    }
    if (verdict?.outcome === 'failed') recorder.mark('violation', at, choice?.actor ?? scenarioName, verdict.message)
  }
}
