/**
 * Encodes JSON lists incrementally. Clients request the same list repeatedly, and most items have not changed. The previous encoding is
 * held by a weak reference, and is either sent again or spliced together with the changed items.
 */
import type { Served } from '../pipeline/request.js'

/** Shorter lists are faster to encode than to look up. */
const itemsMin = 16
const comma = 0x2c
const bracket = 0x5d
const encoder = new TextEncoder()
const end = encoder.encode('}\n')

interface EncodedList {
  readonly head: string
  readonly items: readonly Served[]
  readonly bytes: Uint8Array
  /** The offset of each item's text, plus a final end offset. One separator byte follows each item. */
  readonly starts: Uint32Array
}

/** Keyed by the list's first item. */
const lists = new WeakMap<Served, WeakRef<EncodedList>>()

/** Returns `head`, the comma-separated items and the closing brackets. `textOf` must always return the same text for an item. */
export function listBytes(head: string, items: readonly Served[], textOf: (item: Served) => string): string | Uint8Array {
  const [first] = items
  if (!first || items.length < itemsMin) return `${head}${items.map(textOf).join(',')}]}\n`
  const previous = lists.get(first)?.deref()
  if (previous?.head === head && previous.items.length === items.length && previous.items.every((item, i) => item === items[i]))
    return previous.bytes
  const made = make(head, items, textOf, previous)
  lists.set(first, new WeakRef(made))
  return made.bytes
}

function make(head: string, items: readonly Served[], textOf: (item: Served) => string, previous: EncodedList | undefined): EncodedList {
  const indexes = new Map(previous?.items.map((item, i) => [item, i]))
  const starts = new Uint32Array(items.length + 1)
  const parts: Uint8Array[] = [encoder.encode(head)]
  let size = (parts[0] as Uint8Array).length
  /** [from, to) is the current run of consecutive items to copy from the previous encoding. */
  let from = 0
  let to = 0
  const copyRun = (): void => {
    if (previous && to > from) parts.push(previous.bytes.subarray(previous.starts[from], previous.starts[to]))
  }
  for (const [i, item] of items.entries()) {
    starts[i] = size
    const index = indexes.get(item)
    if (previous && index !== undefined) {
      if (index !== to) {
        copyRun()
        from = index
      }
      to = index + 1
      size += (previous.starts[to] as number) - (previous.starts[index] as number)
      continue
    }
    copyRun()
    from = to = 0
    const text = encoder.encode(`${textOf(item)},`)
    parts.push(text)
    size += text.length
  }
  copyRun()
  starts[items.length] = size
  const bytes = new Uint8Array(size + end.length)
  let at = 0
  for (const part of parts) {
    bytes.set(part, at)
    at += part.length
  }
  // The previous list's last item, which ends in a bracket, may now be in the middle.
  for (let i = 1; i < items.length; i++) bytes[(starts[i] as number) - 1] = comma
  bytes[size - 1] = bracket
  bytes.set(end, size)
  return { head, items, bytes, starts }
}
