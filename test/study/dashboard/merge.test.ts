import t from 'tap'
import { merge } from '../../../src/study/dashboard/routes/resources/merge.js'

const merged = (original, edited, current) => merge({ original, edited, current })
const list = (...names) => names.map((name) => ({ name }))

t.test('named items merge one by one', async (t) => {
  t.strictSame(merged([{ name: 'a', x: 1, y: 1 }], [{ name: 'a', x: 2, y: 1 }], [{ name: 'a', x: 1, y: 3 }]), {
    value: [{ name: 'a', x: 2, y: 3 }],
    conflicts: [],
  })
  t.strictSame(merged(list('a', 'b'), list('b', 'mine'), list('a', 'b', 'theirs')), { value: list('b', 'mine', 'theirs'), conflicts: [] })
  t.strictSame(merged(undefined, list('mine'), list('theirs')).value, list('mine', 'theirs'))
  t.strictSame(merged(list('a', 'b'), [{ name: 'a', x: 1 }, { name: 'b' }], list('b', 'a')).value, [{ name: 'b' }, { name: 'a', x: 1 }])
})

t.test('what both sides changed is a conflict, and gets the edited value', async (t) => {
  for (const [what, original, edited, current] of [
    ['a value', 1, 2, 3],
    ['a new value', undefined, 2, 3],
    ['a list without names', ['a', 'b'], ['x', 'b'], ['a', 'y']],
    ['a list that repeats a name', list('a', 'a'), list('a', 'a', 'b'), list('a', 'a', 'c')],
    ['removing a changed map', { a: 1 }, undefined, { a: 1, b: 2 }],
    ['changing a removed map', { a: 1 }, { a: 2 }, undefined],
    ['two orders', list('a', 'b', 'c'), list('b', 'a', 'c'), list('c', 'a', 'b')],
  ])
    t.same(merged({ f: original }, { f: edited }, { f: current }), { value: edited ? { f: edited } : {}, conflicts: ['f'] }, what)
  t.strictSame(merged(1, 2, 2).conflicts, [], 'the same change is none')
})
