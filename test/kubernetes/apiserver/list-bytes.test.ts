/** A list spliced from an earlier encoding must equal one encoded from scratch. */
import fc from 'fast-check'
import t from 'tap'
import type { Served } from '../../../src/kubernetes/apiserver/pipeline/request.js'
import { listBytes } from '../../../src/kubernetes/apiserver/response/list-bytes.js'

const seed = Number(process.env['TROUPE_SEED'] ?? 1)
t.comment(`seed ${seed}`)

const serve = (text: string): Served => ({ object: {} as Served['object'], json: () => JSON.stringify(text) })
const textOf = (served: Served): string => served.json()
const read = (list: string | Uint8Array): string => (typeof list === 'string' ? list : new TextDecoder().decode(list))

t.test('a list is encoded correctly after any sequence of changes', async (t) => {
  const change = fc.record({
    type: fc.constantFrom('add', 'replace', 'remove', 'move', 'rename'),
    at: fc.nat(1000),
    text: fc.string({ unit: 'grapheme' }),
  })
  fc.assert(
    fc.property(fc.nat(40), fc.array(fc.array(change, { maxLength: 4 }), { maxLength: 6 }), (length, rounds) => {
      let items = Array.from({ length }, (_, i) => serve(`item ${i}`))
      let head = '{"items":['
      for (const round of [[], ...rounds]) {
        for (const { type, at, text } of round) {
          const index = at % (items.length + 1)
          if (type === 'rename') head = `${JSON.stringify(text)}:[`
          else if (type === 'move') items = [...items.slice(index), ...items.slice(0, index)]
          else items = items.toSpliced(index, type === 'add' ? 0 : 1, ...(type === 'remove' ? [] : [serve(text)]))
        }
        const expected = `${head}${items.map(textOf).join(',')}]}\n`
        if (read(listBytes(head, items, textOf)) !== expected) return false
      }
      return true
    }),
    { seed, numRuns: 500 },
  )
  t.pass('no counterexample')
})

t.test('unchanged items are not encoded again', async (t) => {
  const encoded: Served[] = []
  const count = (served: Served): string => {
    encoded.push(served)
    return textOf(served)
  }
  const items = Array.from({ length: 100 }, (_, i) => serve(`item ${i}`))
  const list = listBytes('[', items, count)
  t.equal(listBytes('[', [...items], count), list, 'an unchanged list reuses the same buffer')
  const other = serve('other')
  listBytes('{[', items.with(50, other), count)
  t.same(encoded.slice(items.length), [other])
})
