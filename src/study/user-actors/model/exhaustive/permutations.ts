/** Guesses which actors are interchangeable, and lists the ways to exchange them. Symmetry tests the guess at each step. */
import type { SupervisorDefinition, WorkerDefinition } from '../../types.js'
import { canonical } from '../../values.js'
import { cached } from '../cached.js'
import type { Model } from '../model.js'
import type { World } from '../world.js'

/** Maps an actor's name to that of the actor which takes its place. */
export type Permutation = (name: string) => string

/** Limits the permutations, because each new step of an actor runs once for each. It allows a group of four, or groups of three and two. */
const permutationsMax = 24

/**
 * Returns the groups of sibling actors that have the same code, settings and initial state, apart from names. The model must treat the
 * actors of a group alike, because Symmetry relies on that.
 */
export function similarActors({ definition, limits }: Model, first: World): string[][] {
  const groups: string[][] = []
  let count = 1
  const visit = ({ children, strategy = 'one-for-one' }: SupervisorDefinition): void => {
    const siblings = new Map<string, string[]>()
    for (const [name, child] of Object.entries(children))
      if (child.type === 'supervisor') visit(child)
      else if (strategy === 'one-for-one') {
        const group = cached(siblings, `${child.restart} ${limits.crashable.includes(name)} ${profileOf(name, child, first)}`, () => [])
        if (count * (group.length + 1) <= permutationsMax) count *= group.push(name)
      }
    groups.push(...siblings.values())
  }
  visit(definition.root)
  return groups.filter(({ length }) => length > 1)
}

function profileOf(name: string, { actor, config }: WorkerDefinition, { slots, network }: World): string {
  const timers = slots.find((slot) => slot.name === name)?.timers.map(({ due }) => due)
  const methods = (end: 'from' | 'to'): string[] => network.flatMap(({ message }) => (message[end] === name ? message.method : [])).sort()
  try {
    const anonymous = slots.reduce((text, slot) => text.replaceAll(`"${slot.name}"`, ''), canonical(config))
    return JSON.stringify([String(actor), anonymous, timers, methods('from'), methods('to')])
  } catch {
    // A circular configuration cannot be serialized. Using the name as the profile puts the actor in no group.
    return name
  }
}

const ordersOf = (names: readonly string[]): string[][] =>
  names.length === 0 ? [[]] : names.flatMap((name, i) => ordersOf(names.toSpliced(i, 1)).map((rest) => [name, ...rest]))

/** Lists every permutation that exchanges actors only within their groups. The first is the identity. */
export function permutationsOf(groups: readonly (readonly string[])[]): Permutation[] {
  const names = groups.flat()
  const orders = groups.reduce<string[][]>((all, group) => all.flatMap((start) => ordersOf(group).map((end) => [...start, ...end])), [[]])
  return orders.map((order) => (name) => order[names.indexOf(name)] ?? name)
}

/** Returns a table in which `[i][j]` is the index of the permutation that equals permutation i followed by permutation j. */
export function productsOf(permutations: readonly Permutation[], names: readonly string[]): number[][] {
  const texts = permutations.map((one) => names.map(one).join())
  return permutations.map((first) => permutations.map((second) => texts.indexOf(names.map(first).map(second).join())))
}
