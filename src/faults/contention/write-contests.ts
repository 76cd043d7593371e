/**
 * Contests (see contention.ts) for the write semantics that all kinds share. Names and values come from tiny sets, so that writes collide.
 */
import type { ApiInput } from '../verdicts/invariants/models/api-operations.js'
import { configMapData, templateArguments } from './kinds.js'
import type { Contest } from './round.js'

const name = 'a'
const values = ['x', 'y']

export const counters: Contest = {
  name: 'counters',
  kind: configMapData,
  async begin(round) {
    await round.require({ type: 'create', name, value: '0' })
    return () => {
      const known = round.latest(name)
      if (round.random.chance(0.2)) return { type: 'get', name }
      return { type: 'update', name, value: String(Number(known?.value) + 1), ifVersion: known?.version }
    }
  },
}

export const createsAndDeletes: Contest = {
  name: 'creates and deletes',
  kind: configMapData,
  begin: async (round) => () => {
    const known = round.latest(name)
    const value = round.random.pick(values)
    const precondition = round.random.pick([{}, { ifVersion: known?.version }, { ifUid: known?.uid }])
    return round.random.pick<ApiInput>([
      { type: 'create', name, value },
      { type: 'delete', name, ...precondition },
      round.random.chance(0.7) ? { type: 'update', name, value } : { type: 'get', name },
    ])
  },
}

const appends: Contest = {
  name: 'JSON patches',
  kind: templateArguments,
  async begin(round) {
    await round.require({ type: 'create', name, value: 'x' })
    return () => (round.random.chance(0.3) ? { type: 'get', name } : { type: 'append', name, value: round.random.pick(values) })
  },
}

const finalizers: Contest = {
  name: 'finalizers',
  kind: configMapData,
  begin: async (round) => () => {
    const ifVersion = round.random.chance(0.5) ? round.latest(name)?.version : undefined
    const wanted = values.filter(() => round.random.chance(0.5))
    return round.random.pick<ApiInput>([
      { type: 'create', name, value: 'x', finalizers: wanted },
      { type: 'finalize', name, finalizers: wanted, ifVersion },
      { type: 'finalize', name, finalizers: [], ifVersion },
      { type: 'delete', name, ifVersion },
      { type: 'get', name },
    ])
  },
}

const applies: Contest = {
  name: 'server-side apply',
  kind: configMapData,
  begin: async (round) => () => {
    const { random } = round
    if (random.chance(0.25)) return { type: random.pick(['get', 'delete'] as const), name }
    return { type: 'apply', name, value: random.pick(values), manager: random.pick(['first', 'second']), force: random.chance(0.4) }
  },
}

const pagedLists: Contest = {
  name: 'paged lists',
  kind: configMapData,
  async begin(round) {
    const { random } = round
    const names = ['a', 'b', 'c']
    await Promise.all(names.map((one) => round.require({ type: 'create', name: one, value: 'x' })))
    return () => {
      const target = { name: random.pick(names), value: random.pick(values) }
      return random.pick<ApiInput>([
        { type: 'list', limit: random.between(1, 2) },
        { type: 'update', ...target },
        random.chance(0.6) ? { type: 'create', ...target } : { type: 'delete', name: target.name },
      ])
    }
  },
}

export const writeContests: readonly Contest[] = [counters, createsAndDeletes, appends, finalizers, applies, pagedLists]
