/** Large lists are encoded chunk by chunk as the client reads, so their size does not matter to the server's memory. */

import { joinBytes } from '../../../base/bytes.js'
import type { Clock } from '../../../base/clock.js'
import { exactJson, parseExact } from '../../api/codec/exact-json.js'
import type { Served } from '../pipeline/request.js'
import { cacheLimits } from '../watch-cache/limits.js'
import { createPacer } from '../watch-cache/pacer.js'
import { isIndentable } from './indenting.js'

/** A list in JSON. `head` ends with the opening bracket of its last member, the array. */
export interface ListText {
  readonly head: string
  readonly textOf: (item: Served) => string
}

/** A list in any format. */
export interface ListParts {
  readonly head: string | Uint8Array
  readonly item: (item: Served, index: number) => string | Uint8Array
  readonly tail: string | Uint8Array
}

export function isLarge(items: readonly Served[]): boolean {
  return items.reduce((sum, { size = 0 }) => sum + size, 0) > cacheLimits.wholeListBytesMax
}

export function jsonParts({ head, textOf }: ListText): ListParts {
  return { head, item: (item, i) => (i === 0 ? '' : ',') + textOf(item), tail: ']}\n' }
}

export function prettyParts({ head, textOf }: ListText): ListParts {
  const empty = exactJson(parseExact(`${head}]}`), 2)
  return {
    head: empty.slice(0, empty.lastIndexOf(']')),
    item: (item, i) => `${i === 0 ? '' : ','}\n${prettyItem(textOf(item))}`.replaceAll('\n', '\n    '),
    tail: '\n  ]\n}',
  }
}

function prettyItem(text: string): string {
  const object = parseExact(text)
  return isIndentable(object) ? exactJson(object, 2) : text
}

export function yamlParts({ head, textOf }: ListText, toYaml: (value: unknown) => string): ListParts {
  const members = Object.entries(parseExact(`${head}]}`) as object)
  const array = members.pop()?.[0]
  const yamlItem = (text: string): string => {
    const object = parseExact(text)
    return isIndentable(object) ? toYaml([object]) : `- ${text}\n`
  }
  return { head: `${toYaml(Object.fromEntries(members))}${array}:\n`, item: (item) => yamlItem(textOf(item)), tail: '' }
}

const encoder = new TextEncoder()
const bytesOf = (part: string | Uint8Array): Uint8Array => (typeof part === 'string' ? encoder.encode(part) : part)

export async function* listChunks(items: readonly Served[], parts: ListParts, clock: Clock): AsyncGenerator<Uint8Array> {
  const pace = createPacer(clock)
  const pending = [bytesOf(parts.head)]
  let size = 0
  for (const [i, item] of items.entries()) {
    pending.push(bytesOf(parts.item(item, i)))
    size += item.size ?? 0
    if (size < cacheLimits.chunkBytes) continue
    yield joinBytes(pending.splice(0))
    await pace(size)
    size = 0
  }
  yield joinBytes([...pending, bytesOf(parts.tail)])
}
