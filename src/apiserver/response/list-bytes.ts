/**
 * Lists as bytes. The same list is asked for again and again, and most of what is in it has not changed since: what was made of it is kept as long
 * as there is memory for it, sent again as it is, or made anew of its parts and of what has changed.
 */
import type { Served } from '../pipeline/request.js'

/** Shorter lists are made anew faster than they are found. */
const itemsMin = 16
const [comma, bracket] = [0x2c, 0x5d]
const encoder = new TextEncoder()
const end = encoder.encode('}\n')

interface Known {
  readonly head: string
  readonly items: readonly Served[]
  readonly bytes: Uint8Array
  /** Where the text of each item begins; each ends a byte before the next, and the last a byte before the last place. */
  readonly starts: Uint32Array
}

/** By the first item of each list. */
const lists = new WeakMap<Served, WeakRef<Known>>()

/** `head`, the items with commas between, and what closes the list. `textOf` must say the same of an item each time. */
export function listBytes(head: string, items: readonly Served[], textOf: (item: Served) => string): string | Uint8Array {
  const [first] = items
  if (!first || items.length < itemsMin) return `${head}${items.map(textOf).join(',')}]}\n`
  const known = lists.get(first)?.deref()
  if (known?.head === head && known.items.length === items.length && known.items.every((item, i) => item === items[i])) return known.bytes
  const made = make(head, items, textOf, known)
  lists.set(first, new WeakRef(made))
  return made.bytes
}

function make(head: string, items: readonly Served[], textOf: (item: Served) => string, known: Known | undefined): Known {
  const places = new Map(known?.items.map((item, i) => [item, i]))
  const starts = new Uint32Array(items.length + 1)
  const parts: Uint8Array[] = [encoder.encode(head)]
  let size = (parts[0] as Uint8Array).length
  /** Places in the known list that are taken over as they stand, one after the other. */
  let from = 0
  let to = 0
  const takeOver = (): void => {
    if (known && to > from) parts.push(known.bytes.subarray(known.starts[from], known.starts[to]))
  }
  for (const [i, item] of items.entries()) {
    starts[i] = size
    const place = places.get(item)
    if (known && place !== undefined) {
      if (place !== to) {
        takeOver()
        from = place
      }
      to = place + 1
      size += (known.starts[to] as number) - (known.starts[place] as number)
      continue
    }
    takeOver()
    from = to = 0
    const text = encoder.encode(`${textOf(item)},`)
    parts.push(text)
    size += text.length
  }
  takeOver()
  starts[items.length] = size
  const bytes = new Uint8Array(size + end.length)
  let at = 0
  for (const part of parts) {
    bytes.set(part, at)
    at += part.length
  }
  // What was the last of the known list may be in the middle of this one.
  for (let i = 1; i < items.length; i++) bytes[(starts[i] as number) - 1] = comma
  bytes[size - 1] = bracket
  bytes.set(end, size)
  return { head, items, bytes, starts }
}
