/** Damages DER in two ways: mutateBytes() edits raw bytes, and mutateStructure() edits one element and corrects the enclosing lengths. */

import { derTags } from '../../../src/base/pki/der.js'
import type { Random } from '../../../src/base/random.js'
import { type DerNode, descendants, encode, treeOf } from './der-tree.js'

export type Mutate = (der: Uint8Array, random: Random) => Uint8Array

const tags = [...Object.values(derTags), 0, 5, 0x1a, 0x1c, 0x1f, 0x24, 0x2c, 0x80, 0x81, 0x82, 0x86, 0x87, 0xa0, 0xa1, 0xa2, 0xa3]
const edgeBytes = [0, 1, 2, 3, 7, 8, 0x1f, 0x30, 0x7f, 0x80, 0x81, 0xff]
const someBytes = (random: Random): number[] =>
  Array.from({ length: random.pick([0, 1, 1, 1, 2, 3, 5, 8, 9]) }, () => random.pick(edgeBytes))

export const mutateBytes: Mutate = (der, random) => {
  const bytes = [...der]
  const at = random.below(bytes.length)
  random.pick([
    () => bytes.splice(at, 1, bytes[at] ^ (1 << random.below(8))),
    () => bytes.splice(at, 1, bytes[at] ^ random.between(1, 255)),
    () => bytes.splice(at, 1, bytes[at] + random.pick([-1, 1])),
    () => bytes.splice(at, 1, random.pick(edgeBytes)),
    () => bytes.splice(random.pick([0, at, bytes.length]), random.pick([0, 0, 1, bytes.length]), ...someBytes(random)),
  ])()
  return Uint8Array.from(bytes)
}

/** Lengths that are padded, indefinite or off by one. */
const wrongLengths: readonly ((length: number) => number[])[] = [
  (length) => [0x81, length],
  (length) => [0x82, length >> 8, length],
  (length) => [0x83, 0, length >> 8, length],
  () => [0x80],
  (length) => [length + 1],
  (length) => [length - 1],
]

/** An edit returns the fields of `node` that it replaces. `other` is a copy of a random node of the same tree. */
type Edit = (node: DerNode, random: Random, other: DerNode) => Partial<DerNode>

const anyEdits: readonly Edit[] = [
  (_, random) => ({ tag: random.pick(tags) }),
  (_, random) => ({ bytes: Uint8Array.from(someBytes(random)), children: [] }),
  (_, __, other) => other,
  ({ tag }, random) => ({ header: (length) => [tag, ...random.pick(wrongLengths)(length)] }),
  // The tag number 32, which takes a second byte.
  ({ tag }) => ({ header: (length) => [tag | 0x1f, 32, length] }),
]
const primitiveEdits: readonly Edit[] = [
  ({ bytes }, random) => ({ bytes: mutateBytes(bytes, random) }),
  ({ bytes }, random) => ({ bytes: Uint8Array.of(random.pick([0, 0x80, 0xff]), ...bytes) }),
  ({ bytes }, random) => ({ bytes: Uint8Array.of(random.pick(edgeBytes), ...bytes.subarray(1)) }),
  ({ bytes }, random) => ({ bytes: Uint8Array.of(...bytes.subarray(0, -1), random.below(64)) }),
  ({ bytes }, random) => ({ bytes: Uint8Array.of(...bytes, random.pick([0x87, 0x88]), 0xff, 0xff, 0xff, 0x7f) }),
]
const constructedEdits: readonly Edit[] = [
  ({ children }, random) => ({ children: children.toSpliced(random.below(children.length), 1) }),
  ({ children }, random, other) => ({ children: children.toSpliced(random.between(0, children.length), 0, other) }),
  ({ children }, random) => ({ children: [...children, random.pick(children)] }),
  ({ children }, random) => ({ children: random.shuffle(children) }),
  ({ children }, random) => ({
    children: [...children, { tag: 0, bytes: new Uint8Array(), children: [], header: () => someBytes(random) }],
  }),
]

export const mutateStructure: Mutate = (der, random) => {
  const tree = treeOf(der)
  const nodes = descendants(tree)
  const node = random.pick(nodes)
  const edit = random.pick([...anyEdits, ...(node.children.length > 0 ? constructedEdits : primitiveEdits)])
  Object.assign(node, edit(node, random, treeOf(encode(random.pick(nodes)))))
  return encode(tree)
}
