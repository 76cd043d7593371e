/**
 * An allocator, a quota or a disruption budget reserves before a write and releases after it, so it can refuse a request that a sequential
 * server would accept. Such a refusal is legal only if another request in the history can have held the reservation.
 */
import t from 'tap'
import { checkLinearizable } from '../../../../src/faults/verdicts/invariants/linearizable.js'
import { apiModel } from '../../../../src/faults/verdicts/invariants/models/api.js'
import { excuseRefusals } from '../../../../src/faults/verdicts/invariants/models/api-refusals.js'

const refused = (reason) => ({ type: 'refused', reason })
/** An operation from `call` to `end`. Without an output, its outcome is unknown. */
const operation = (input, call, end, output) => ({
  client: 'c',
  input,
  call,
  ...(output ? { outcome: 'ok', output, return: end } : { outcome: 'unknown' }),
})
/** A create from `call` to `end`. It succeeds without a `reason`, is refused with one, and has an unknown outcome if `reason` is null. */
const create = (name, call, end, reason) => {
  const object = { name, uid: name, version: call + 1, value: 'x', finalizers: [], isDeleting: false }
  const output = reason === null ? undefined : reason ? refused(reason) : { type: 'objects', objects: [object] }
  return operation({ type: 'create', name, value: 'x' }, call, end, output)
}
const remove = (type, name, call, end, reason) => operation({ type, name }, call, end, reason ? refused(reason) : { type: 'done' })
const verdictOf = (rules, operations, circumstances = {}) =>
  checkLinearizable(apiModel(rules), excuseRefusals(operations, rules, circumstances)).verdict

t.test('the refusal of a node port is legal only if something can have held the port', async (t) => {
  const of = (operations, circumstances?) => verdictOf({ hasUniqueValues: true }, operations, circumstances)
  const freed = [create('a', 0, 1), remove('delete', 'a', 2, 5)]
  t.equal(of([create('a', 0, 1), create('b', 2, 3, 'Invalid')]), 'ok', 'the port is taken')
  t.equal(of([create('a', 0, 1), create('a', 2, 3, 'Invalid')]), 'ok', 'the port is taken by an object of the same name')
  t.equal(of([...freed, create('b', 6, 7, 'Invalid')]), 'illegal', 'the port has been freed')
  t.equal(of([...freed, create('b', 6, 8, 'Invalid'), create('c', 7, 9, 'Invalid')]), 'illegal', 'two refusals do not excuse each other')
  t.equal(
    of([...freed, create('b', 6, 7, 'Invalid')], { hadOtherHolder: true }),
    'ok',
    'the port has gone to a Service outside the history',
  )
  const gone = operation({ type: 'get', name: 'a' }, 2.5, 3, refused('NotFound'))
  t.equal(of([...freed, gone, create('b', 3.5, 4, 'Invalid')]), 'ok', 'the port is released after its Service has disappeared')
  t.equal(of([create('a', 0, 9), gone, create('b', 1, 2, 'Invalid')]), 'ok', 'the port is reserved before its Service appears')
  t.equal(of([create('a', 0, 0, null), create('b', 1, 2, 'Invalid'), gone]), 'ok', 'the port may be held by a request without a response')
})

t.test('a refusal by a quota is legal only if its recorded usage can be at the limit', async (t) => {
  const of = (operations, circumstances?) => verdictOf({ countMax: 2 }, operations, circumstances)
  const early = [create('a', 0, 1), create('b', 2, 3, 'Forbidden')]
  t.equal(of(early), 'illegal', 'the quota has room')
  t.equal(of(early, { mayLag: true }), 'ok', 'a lagging quota may still count older objects')
  t.equal(
    of([create('a', 0, 1), create('b', 2, 3), remove('delete', 'a', 4, 5), create('c', 6, 7, 'Forbidden')]),
    'ok',
    'a deletion may lower the usage only later',
  )
})

t.test('a refused eviction is legal only if the disruption budget can be used up', async (t) => {
  const pods = [...'abcd'].map((name, i) => create(name, i, i + 0.5))
  const of = (...operations) => verdictOf({ availableMin: 2 }, [...pods, remove('evict', 'a', 5, 6), ...operations])
  t.equal(of(remove('evict', 'b', 7, 8, 'TooManyRequests')), 'illegal', 'the budget allows another eviction')
  t.equal(of(remove('evict', 'c', 6.5, 20), remove('evict', 'b', 7, 8, 'TooManyRequests')), 'ok', 'an eviction in flight uses it up')
  const retried = [...pods, remove('evict', 'a', 5, 6), remove('evict', 'b', 7, 8, 'TooManyRequests')]
  const after = (call) => ({ failedAttempts: [{ client: 'c', input: { type: 'evict', name: 'd' }, call, return: 10, outcome: 'failed' }] })
  t.equal(verdictOf({ availableMin: 2 }, retried, after(6.5)), 'ok', 'so does an attempt that failed after its charge')
  t.equal(verdictOf({ availableMin: 2 }, retried, after(9)), 'illegal', 'but not one that began after the refusal')
  t.equal(verdictOf({ availableMin: 2 }, retried, { mayLag: true }), 'ok', 'a controller whose sync has failed allows no eviction')
  const tooMany = [...pods, remove('evict', 'a', 5, 6), remove('evict', 'b', 7, 8), remove('evict', 'c', 9, 10)]
  t.equal(verdictOf({ availableMin: 2 }, tooMany, { mayLag: true }), 'illegal', 'but no fault excuses an eviction beyond the budget')
})

t.equal(verdictOf({}, [create('a', 0, 1, 'Forbidden')]), 'illegal', 'a refusal without a rule that explains it is illegal')
