/** Divides the members of a pod-split into sides. */
import type { Pod } from '../../kubernetes/api/types/core-v1.js'
import { keyOf } from '../../kubernetes/client/resources.js'
import type { PodSelector, PodTarget } from './selector.js'

export const splitShapes = ['one', 'majority', 'bridge'] as const
type Shape = (typeof splitShapes)[number]

export interface SplitFault extends PodTarget {
  readonly type: 'pod-split'
  readonly shape: Shape
  /** Selects the member that is isolated, in the minority, or the bridge. */
  readonly around?: PodSelector
}

export interface Split {
  /** No packet passes between them. A bridge is on neither. */
  readonly sides: readonly [readonly Pod[], readonly Pod[]]
  readonly detail: string
}

export const membersMin: Readonly<Record<Shape, number>> = { one: 2, majority: 3, bridge: 3 }

/** `around` with its default namespaces, which are those of the members. */
export function aroundOf({ selector, around }: SplitFault): PodSelector | undefined {
  if (!around || around.namespaces?.length) return around
  const named = Object.keys(selector.pods ?? {})
  return { ...around, namespaces: named.length > 0 ? named : (selector.namespaces ?? []) }
}

export const noSplit = (cause: string): Split => ({ sides: [[], []], detail: `not split: ${cause}` })

const list = (pods: readonly Pod[]): string => pods.map(keyOf).sort().join(', ')

/** The first member is isolated, in the minority, or the bridge. */
export function splitMembers(shape: Shape, members: readonly Pod[]): Split {
  if (members.length < membersMin[shape]) return noSplit(`shape ${shape} needs ${membersMin[shape]} pods, but found ${members.length}`)
  const start = shape === 'bridge' ? 1 : 0
  const end = start + (shape === 'one' ? 1 : Math.floor((members.length - 1) / 2))
  const few = members.slice(start, end)
  const many = members.slice(end)
  const bridge = shape === 'bridge' ? `, while ${list(members.slice(0, 1))} reaches both sides` : ''
  return { sides: [few, many], detail: `${list(few)} cut off from ${list(many)}${bridge}` }
}
