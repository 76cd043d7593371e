/** DER as a tree that can be edited and encoded again. It does not use the parser under test. */
import { joinBytes } from '../../../src/base/bytes.js'
import { derTags, derValue } from '../../../src/base/pki/der.js'

export interface DerNode {
  tag: number
  /** The content that comes before the children. */
  bytes: Uint8Array
  children: DerNode[]
  /** Replaces the correct encoding of the tag and the length. */
  header?: (length: number) => number[]
}

/**
 * Parses one DER element. An OCTET STRING or BIT STRING that holds DER, such as an extension's value or an RSA key, gets it as children.
 */
export const treeOf = (der: Uint8Array): DerNode => nodesOf(der)[0]

/** Parses consecutive DER elements. Returns an empty list unless the bytes are a whole number of elements. */
function nodesOf(der: Uint8Array): DerNode[] {
  const nodes: DerNode[] = []
  for (let at = 0; at < der.length;) {
    const [tag, first = 0] = [der[at], der[at + 1]]
    const start = at + 2 + Math.max(0, first - 0x80)
    const length = first < 0x80 ? first : der.subarray(at + 2, start).reduce((sum, byte) => sum * 256 + byte, 0)
    at = start + length
    if (at > der.length) return []
    nodes.push(nodeOf(tag, der.subarray(start, at)))
  }
  return nodes
}

function nodeOf(tag: number, content: Uint8Array): DerNode {
  const prefix = tag === derTags.bitString ? 1 : 0
  const isConstructed = (tag & 0x20) !== 0
  const mayHoldDer = tag === derTags.octetString || (tag === derTags.bitString && content[1] === derTags.sequence)
  const children = isConstructed || mayHoldDer ? nodesOf(content.subarray(prefix)) : []
  return { tag, bytes: children.length > 0 ? content.subarray(0, prefix) : content, children }
}

export function encode({ tag, bytes, children, header }: DerNode): Uint8Array {
  const content = joinBytes([bytes, ...children.map(encode)])
  return header ? joinBytes([Uint8Array.from(header(content.length)), content]) : derValue(tag, content)
}

export const descendants = (node: DerNode): DerNode[] => [node, ...node.children.flatMap(descendants)]
