/** Names the taints and finalizers of an object by what they are. Their indexes change whenever someone adds or removes another. */
import type { KubeObject } from '../api/meta/object.js'
import type { Node, Taint } from '../api/types/core-v1.js'

const addedMax = 48

export const taintText = ({ key, value, effect }: Taint): string => `${key}${value ? `=${value}` : ''}:${effect}`
export const taintField = (taint: Taint): string => `spec.taints[${taintText(taint)}]`
export const finalizerField = (name: string): string => `metadata.finalizers[${name}]`

function membersOf(object: KubeObject, isNode: boolean): string[] {
  const taints = isNode ? (object as Node).spec?.taints : undefined
  return [...(taints ?? []).map(taintField), ...(object.metadata.finalizers ?? []).map(finalizerField)]
}

/** The members that a write added, or undefined for none. */
export function addedMembers(old: KubeObject, object: KubeObject, isNode: boolean): string[] | undefined {
  if (!isNode && !object.metadata.finalizers) return undefined
  const before = new Set(membersOf(old, isNode))
  const added = membersOf(object, isNode).filter((member) => !before.has(member))
  return added.length > 0 ? added.slice(0, addedMax) : undefined
}
