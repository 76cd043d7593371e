import assert from 'node:assert'
import { runInNewContext } from 'node:vm'
import t from 'tap'
import { InvariantError } from '../../src/base/assert.js'
import { CodedError } from '../../src/base/errors.js'
import { programmingErrorOf } from '../../src/base/programming-error.js'

function thrownBy(run) {
  try {
    run()
  } catch (error) {
    return error
  }
}

class BadInput extends TypeError {
  name = 'BadInput'
}
const cycle = new Error('a')
cycle.cause = cycle

for (const [title, error, name] of [
  ['node:assert', thrownBy(() => assert(false)), 'AssertionError'],
  ['chai and vitest', { name: 'AssertionError', message: 'expected 1 to equal 2' }, 'AssertionError'],
  ['jest', Object.assign(new Error('expect(received).toBe(expected)'), { matcherResult: {} }), 'AssertionError'],
  ['a helper of your own', new Error('Assertion failed: x'), 'AssertionError'],
  ["Troupe's invariants", new InvariantError('x'), 'InvariantError'],
  ['another realm', thrownBy(() => runInNewContext('missing')), 'ReferenceError'],
  ['a subclass', new BadInput('x'), 'TypeError'],
  ['the reason of an aborted signal', AbortSignal.abort().reason, undefined],
  ['a cause', new Error('a', { cause: new Error('b', { cause: new RangeError('c') }) }), 'RangeError'],
  ['Promise.any', new AggregateError([new Error('a'), new TypeError('b')]), 'TypeError'],
  ['a plain error', new Error('disk full'), undefined],
  ['a coded error', new CodedError('DataCorrupt', 'a', { cause: new RangeError('b') }), undefined],
  ['a cycle of causes', cycle, undefined],
  ['no error', null, undefined],
])
  t.equal(programmingErrorOf(error)?.split(' ')[0], name, title)

t.match(programmingErrorOf(thrownBy(() => assert(false))), /^AssertionError at \S*programming-error\.test\.[jt]s:\d+:\d+$/)
