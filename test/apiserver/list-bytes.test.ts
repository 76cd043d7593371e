/** Lists that are made of the bytes of earlier ones say what those do that are made anew. */
import fc from 'fast-check'
import t from 'tap'
import type { Served } from '../../src/apiserver/pipeline/request.js'
import { listBytes } from '../../src/apiserver/response/list-bytes.js'

const seed = Number(process.env['TROUPE_SEED'] ?? 1)
t.comment(`seed ${seed}`)

const serve = (text: string): Served => ({ object: {} as Served['object'], json: () => JSON.stringify(text) })
const textOf = (served: Served): string => served.json()
const read = (list: string | Uint8Array): string => (typeof list === 'string' ? list : new TextDecoder().decode(list))

t.test('whatever changes between two lists, the second is right', async (t) => {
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
          const place = at % (items.length + 1)
          if (type === 'rename') head = `${JSON.stringify(text)}:[`
          else if (type === 'move') items = [...items.slice(place), ...items.slice(0, place)]
          else items = items.toSpliced(place, type === 'add' ? 0 : 1, ...(type === 'remove' ? [] : [serve(text)]))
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

t.test('what has not changed is not encoded again', async (t) => {
  const asked: Served[] = []
  const count = (served: Served): string => {
    asked.push(served)
    return textOf(served)
  }
  const items = Array.from({ length: 100 }, (_, i) => serve(`item ${i}`))
  const list = listBytes('[', items, count)
  t.equal(listBytes('[', [...items], count), list, 'the very same bytes')
  const other = serve('other')
  listBytes('{[', items.with(50, other), count)
  t.same(asked.slice(items.length), [other])
})
