/**
 * Checks that actors share no state. On threads each has its own variables, but here all run in one module. An actor that depends only on
 * its inputs repeats its steps when it runs alone, whatever the others did before.
 */
import { type Obligation, outOfScope } from '../../../base/obligations.js'
import type { SystemDefinition } from '../types.js'
import { type Local, Locals } from './local.js'
import { type Model, type Position, pathTo } from './model.js'

/** Each actor's own copy of a system's module. A module cannot be unloaded, so they are reused. */
const copies = new WeakMap<SystemDefinition, Map<string, SystemDefinition | undefined>>()

async function copyFor(definition: SystemDefinition, name: string): Promise<SystemDefinition | undefined> {
  const known = copies.get(definition) ?? new Map()
  copies.set(definition, known)
  if (!known.has(name)) known.set(name, await definition.reload?.())
  return known.get(name)
}

/** The last local state of each incarnation in a run, latest first. */
function incarnationsOf(end: Position): Local[] {
  const last = new Map<string, Local>()
  for (const { world } of pathTo(end))
    for (const { name, incarnation, local } of world.slots) if (local) last.set(`${name} ${incarnation}`, local)
  return [...last.values()].reverse()
}

/** The sharing that checkIsolation() cannot see. */
export function isolationLimit({ reload }: SystemDefinition): Obligation {
  const where = reload ? ", if declared outside the system's file" : ". Give check() the system's file to find those in it"
  return outOfScope(`Shared variables that are written only once${where}`)
}

/** Throws 'NotDeterministic'. */
export async function checkIsolation({ definition, options }: Model, end: Position): Promise<void> {
  // The run has already named a better cause.
  if (end.world.refused) return
  const replay = async (system: SystemDefinition, states: readonly Local[]): Promise<void> => {
    const locals = new Locals(system, options)
    try {
      for (const state of states) await locals.replay(state)
    } finally {
      locals.close()
    }
  }
  const incarnations = incarnationsOf(end)
  const starts = pathTo(end)[0]?.world.slots.flatMap(({ local }) => local ?? []) ?? []
  await replay(definition, incarnations)
  for (const last of incarnations) {
    // The starts may reset a shared variable. One that is written once and never reset differs only in a fresh module.
    await replay(definition, [...starts, last])
    const copy = await copyFor(definition, last.name)
    if (copy) await replay(copy, [last])
  }
}
