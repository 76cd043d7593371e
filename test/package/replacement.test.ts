import t from 'tap'

const { mustReplace, replacement } = await import(new URL('../../../test/build/replacement.mjs', import.meta.url).href)

t.equal(mustReplace('a b a', 'a', 'c', 'one.js'), 'c b c')
t.throws(() => mustReplace('b', 'new Date()', 'c', 'one.js'), /new Date\(\) matches nothing in one\.js/)

const { apply, assertMatched } = replacement(/(a)+/g, 'the bundles')
t.equal(apply('b', '$1'), 'b')
t.throws(assertMatched, /matches nothing in the bundles/)
t.strictSame([apply('aab', '$1'), apply('b', '$1')], ['ab', 'b'])
t.doesNotThrow(assertMatched, 'one text that matches is enough')
