/** A refusal by an allocator, a quota or a budget needs a request that can have held the reservation. */
import t from 'tap'
import { checkLinearizable } from '../../../src/checks/invariants/linearizable.js'
import { apiModel } from '../../../src/checks/invariants/models/api.js'
import { excuseRefusals } from '../../../src/checks/invariants/models/api-refusals.js'

const refused = (reason) => ({ type: 'refused', reason })
/** An operation from `call` to `end`. Without an output, its outcome is unknown. */
const operation = (input, call, end, output) => ({
  client: 'c',
  input,
  call,
  ...(output ? { outcome: 'ok', output, return: end } : { outcome: 'unknown' }),
})
const create = (name, call, end, reason) => {
  const object = { name, uid: name, version: call + 1, value: 'x', finalizers: [], isDeleting: false }
  const output = reason === null ? undefined : reason ? refused(reason) : { type: 'objects', objects: [object] }
  return operation({ type: 'create', name, value: 'x' }, call, end, output)
}
const remove = (type, name, call, end, reason) => operation({ type, name }, call, end, reason ? refused(reason) : { type: 'done' })
const verdictOf = (rules, operations, circumstances = {}) =>
  checkLinearizable(apiModel(rules), excuseRefusals(operations, rules, circumstances)).verdict

t.test('a node port', async (t) => {
  const of = (operations, circumstances?) => verdictOf({ hasUniqueValues: true }, operations, circumstances)
  const freed = [create('a', 0, 1), remove('delete', 'a', 2, 5)]
  t.equal(of([create('a', 0, 1), create('b', 2, 3, 'Invalid')]), 'ok', 'is taken')
  t.equal(of([create('a', 0, 1), create('a', 2, 3, 'Invalid')]), 'ok', 'is taken by an object of the same name')
  t.equal(of([...freed, create('b', 6, 7, 'Invalid')]), 'illegal', 'has been freed')
  t.equal(of([...freed, create('b', 6, 8, 'Invalid'), create('c', 7, 9, 'Invalid')]), 'illegal', 'two refusals do not excuse each other')
  t.equal(of([...freed, create('b', 6, 7, 'Invalid')], { hadOtherHolder: true }), 'ok', 'has gone to a Service outside the history')
  const gone = operation({ type: 'get', name: 'a' }, 2.5, 3, refused('NotFound'))
  t.equal(of([...freed, gone, create('b', 3.5, 4, 'Invalid')]), 'ok', 'is released after its Service has disappeared')
  t.equal(of([create('a', 0, 9), gone, create('b', 1, 2, 'Invalid')]), 'ok', 'is reserved before its Service appears')
  t.equal(of([create('a', 0, 0, null), create('b', 1, 2, 'Invalid'), gone]), 'ok', 'may be held by a request without a response')
})

t.test('a quota', async (t) => {
  const of = (operations, circumstances?) => verdictOf({ countMax: 2 }, operations, circumstances)
  const early = [create('a', 0, 1), create('b', 2, 3, 'Forbidden')]
  t.equal(of(early), 'illegal', 'has room')
  t.equal(of(early, { mayLag: true }), 'ok', 'may still count older objects')
  t.equal(
    of([create('a', 0, 1), create('b', 2, 3), remove('delete', 'a', 4, 5), create('c', 6, 7, 'Forbidden')]),
    'ok',
    'is credited later',
  )
})

t.test('a disruption budget', async (t) => {
  const pods = [...'abcd'].map((name, i) => create(name, i, i + 0.5))
  const of = (...operations) => verdictOf({ availableMin: 2 }, [...pods, remove('evict', 'a', 5, 6), ...operations])
  t.equal(of(remove('evict', 'b', 7, 8, 'TooManyRequests')), 'illegal', 'allows another eviction')
  t.equal(of(remove('evict', 'c', 6.5, 20), remove('evict', 'b', 7, 8, 'TooManyRequests')), 'ok', 'is used up by an eviction in flight')
})

t.equal(verdictOf({}, [create('a', 0, 1, 'Forbidden')]), 'illegal', 'a refusal that no rule gives')
