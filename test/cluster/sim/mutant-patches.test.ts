/** Tests how the build applies the mutants' patches and how the simulator loads them. mutants.test.ts checks that the bugs are detected. */
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import t from 'tap'
import { loadComponents } from '../../../src/cluster/sim/mutants/load.js'
import { broken } from '../../../src/cluster/sim/mutants/patched.mjs'
import { simulate } from '../../../src/library/sim.js'
import { storeActor } from '../../../src/store/actor.js'

const { applyPatches } = await import(pathToFileURL(resolve('test/build/mutants.mjs')).href)

const source = `
function area(width, height) { return width /* a comment */ *
  height }
function run() {
  let total = 1
  total += area(2, 3)
  return total + area(1, 1)
}`

/** Applies one patch per mutant. */
function apply(patches) {
  const mutants = Object.entries(patches).map(([name, patch]) => ({ name, patches: [{ file: 'x.ts', ...patch }] }))
  const { patched, broken } = applyPatches(mutants, () => source)
  return { broken, run: (...names) => new Function('enabledMutants', `${patched.get('x.ts')}; return run()`)(new Set(names)) }
}

t.test('the patches of every mutant apply to the sources', async (t) => {
  t.strictSame(broken, {})
})

t.test('a patch ignores formatting, acts only when enabled, and combines with overlapping patches', async (t) => {
  const { broken, run } = apply({
    sum: { find: 'width*height', replace: 'width + height' },
    outer: { find: 'total += $amount', replace: 'total -= $amount' },
    inner: { find: 'area(2, $height)', replace: 'area(10, $height)' },
    same: { find: 'area(2, 3)', replace: '$0 * 2' },
  })
  t.strictSame(broken, {})
  t.strictSame([run(), run('sum'), run('outer'), run('inner'), run('same')], [8, 8, -4, 32, 14])
  t.equal(run('sum', 'inner'), 16)
  t.equal(run('outer', 'inner', 'same'), -58)
})

t.test('a patch that does not apply is reported with its cause', async (t) => {
  const { broken } = apply({
    absent: { find: 'width + height', replace: '0' },
    ambiguous: { find: 'area($a, $b)', replace: '0' },
    elsewhere: { within: 'run', find: 'width * height', replace: '0' },
    renamed: { find: 'width * height', replace: 'depth' },
    statement: { find: 'return total', replace: '0' },
    repeated: { find: 'area($side, $side)', replace: '0' },
  })
  t.match(broken, {
    absent: /^Mutant "absent" does not apply to x.ts: `width \+ height` occurs 0 times.*src\/cluster\/sim\/mutants/,
    ambiguous: /occurs 2 times/,
    elsewhere: /occurs 0 times in run\(\)/,
    renamed: /uses `depth`/,
    statement: /is not an expression/,
  })
  t.equal(broken.repeated, undefined, 'a repeated placeholder matches only equal expressions')
})

t.test('a run without mutants uses the production modules', async (t) => {
  t.equal((await loadComponents([])).storeActor, storeActor)
  t.not((await loadComponents(['votes-twice'])).storeActor, storeActor)
  await t.rejects(loadComponents(['votes-thrice']), { code: 'InvalidOption' })
})

t.test('concurrent runs with different mutants do not affect each other', async (t) => {
  const run = async (mutants) => (await simulate('store', { mutants })).hash
  const sets = [['commit-quorum-one-short'], ['watch-end-included'], []]
  const concurrent = await Promise.all(sets.map(run))
  t.equal(new Set(concurrent).size, sets.length)
  for (const [at, mutants] of sets.entries()) t.equal(await run(mutants), concurrent[at])
})
