/** Strict objects: reading a member that does not exist throws an error, which suggests the member to use instead. */
import { nearest } from '../../../base/nearest.js'

export type Refuse = (problem: string) => never

export interface Shape {
  /** The object's name at the start of the error message, such as 'A timer'. */
  readonly title: string
  /** Advice for the names that other libraries use. The first match counts. */
  readonly guesses?: readonly (readonly [names: RegExp, advice: string])[]
  /** Advice for any other name. Default: the list of members. */
  readonly otherwise?: (name: string) => string
}

/** Names that may be read although they are missing, because the language and common libraries look for them in any object or timer. */
const probes = new Set(['then', 'toJSON', 'inspect', 'href', 'prototype', 'ref', 'unref'])

function adviceFor(target: object, name: string, { guesses = [], otherwise }: Shape): string {
  const members = Object.keys(target)
  const guess = guesses.find(([names]) => names.test(name))?.[1]
  const similar = nearest(name.toLowerCase(), members)
  const list = members.length > 0 ? `Its members are ${members.join(', ')}` : ''
  return guess ?? [similar && `Did you mean "${similar}"?`, otherwise?.(name) ?? list].filter(Boolean).join(' ')
}

/** The `get` trap of a strict object. */
export const knownMembers =
  (shape: Shape, refuse: Refuse) =>
  (target: object, name: string | symbol): unknown => {
    if (name in target || typeof name === 'symbol' || probes.has(name)) return Reflect.get(target, name)
    return refuse(`${shape.title} has no "${name}". ${adviceFor(target, name, shape)}`)
  }

export const strict = <T extends object>(target: T, shape: Shape, refuse: Refuse): T =>
  new Proxy<T>(target, { get: knownMembers(shape, refuse) })
