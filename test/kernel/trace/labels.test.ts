import t from 'tap'
import { briefValue, TellingFields } from '../../../src/kernel/trace/telling-fields.js'
import { encodeValue } from '../../../src/kernel/trace/value.js'
import { layoutOf } from '../../../src/kernel/trace/viewer/layout.js'

/** Treats `values` as messages from s1 to s2, and returns the diagram's label for the last one, with at most `count` fields. */
function labelOf(count: number, ...values: unknown[]): string {
  const records = values.map((value) => ({ kind: 'sent', type: 'cast', method: 'm', actor: 's1', peer: 's2', value: encodeValue(value) }))
  return new TellingFields(records).format(records.at(-1), count, 20)
}

t.test('a label shows the fields that best tell a message from similar ones, and counts the rest as +N', async (t) => {
  const append = (n) => ({ version: 1, leader: 's1', term: n, prevIndex: n, prevTerm: n, entries: Array(n).fill({ term: n }), commit: n })
  t.equal(labelOf(3, append(1), append(2)), 'term: 2, prevIndex: 2, entries: [2 items] +4')
  t.equal(labelOf(2, { from: 's1', term: 1, index: 4, granted: true }), 'term: 1, granted: true +2')
  t.equal(labelOf(1, ...['a', 'b'].map((key) => ({ op: { client: 'the first client', key } }))), 'op.key: "b" +1')
  t.strictSame(
    [7, null, {}, [1, 2], { a: { b: 1 } }].map((value) => labelOf(3, value)),
    ['7', 'null', '', '[1, 2]', 'a: {b: 1}'],
  )
  t.equal(labelOf(3, Array(500).fill(0)), '[…]', 'a list that was cut is not miscounted')
  t.equal(briefValue('x'.repeat(100), 20).length, 20)
})

t.test('at least 220 pixels remain for labels, however many actor lanes the diagram has', async (t) => {
  for (const width of [480, 640, 1200])
    for (const length of [0, 3, 7, 60]) {
      const { labelX } = layoutOf(Array(length).fill('coordinator'), width, false)
      t.ok(width - labelX >= 220, `${length} lanes in ${width} pixels`)
    }
})
