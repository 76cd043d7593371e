/** The mutation benchmark's sites and score. */
import t from 'tap'
import { assertingNodesIn, exportedHelpersIn, ts } from '../../bench/mutation/assertions.js'
import { parseLabels, scoreOf } from '../../bench/mutation/labels.js'
import { sitesOf } from '../../bench/mutation/sites.js'

const parse = (text: string) => ts.createSourceFile('a.ts', text, ts.ScriptTarget.Latest, true)

function sites(text: string, helpers: string[] = []) {
  const source = parse(text)
  return sitesOf({ file: 'a.ts', source, asserting: assertingNodesIn(source, helpers) })
}

t.test('code that serves only assertions has no sites', async (t) => {
  const helper = `export function checkAll(list) {
    const seen = new Set()
    let at = list.length
    while (list[at] < 0) at--
    for (const one of list) { if (one < 0) continue; assert(!seen.has(one), ''); seen.add(one) }
  }`
  t.strictSame(exportedHelpersIn(parse(`${helper} export function put(list) { assert(list, ''); list.push(1) }`)), ['checkAll'])
  const found = sites(
    `${helper}
    const isSmall = (a) => a < 9
    export function step(list, a) {
      if (a > 1) assert(isSmall(a) && a, '')
      checkAll(list)
      imported(list)
      list.check()
      const { last } = defined(a ? list : undefined, '')
      if (last) list.push(a)
    }`,
    ['imported'],
  )
  t.strictSame([...new Set(found.map(({ find }) => find))], ['last', 'list.push(a)'])
})

t.test('an assertion changes no id', async (t) => {
  const idsOf = (before: string) => sites(`export function f(a) { ${before} if (a < 1) go() }`).map(({ id }) => id)
  t.equal(idsOf('').length, 4)
  t.strictSame(idsOf("assert(a < 1, '');"), idsOf(''))
})

t.test('a label is harmful or harmless, once, and has a reason', async (t) => {
  t.strictSame([...parseLabels('id\na\tharmful\twhy\n')], [['a', 'harmful']])
  t.throws(() => parseLabels('id\na\tunreached\twhy'), /"harmful" or "harmless"/)
  t.throws(() => parseLabels('id\na\tharmful'), /a reason/)
  t.throws(() => parseLabels('id\na\tharmful\twhy\na\tharmless\twhy'), /two labels for a/)
})

t.test('every harmful mutant of the sample that was not found is missed', async (t) => {
  const outcomes = [
    'harmful found',
    'harmless easy',
    'harmful survived',
    'harmless left',
    'harmful unreached',
    'harmful easy',
    'harmful found',
  ]
  const results = outcomes.map((text, id) => ({ id, label: text.split(' ')[0], outcome: text.split(' ')[1] }))
  const score = { easy: 1, easyButLabelledHarmless: [1], kept: 4, harmless: 1, harmful: 3, found: 1, survived: [2], unreached: [4] }
  t.strictSame(scoreOf(results, 4), score)
})
