/**
 * The sequential model of the API that the linearizability checker uses. Each case is a legal history followed by one more request, with a
 * response that the model must accept and a response that it must reject.
 */
import t from 'tap'
import { checkLinearizable } from '../../../../src/faults/verdicts/invariants/linearizable.js'
import { apiModel } from '../../../../src/faults/verdicts/invariants/models/api.js'

const view = (value, version, more = {}) => ({ name: 'a', uid: 'u', version, value, finalizers: [], isDeleting: false, ...more })
const objects = (...all) => ({ type: 'objects', objects: all })
const is = (value, version, more?) => objects(view(value, version, more))
const refused = (reason) => ({ type: 'refused', reason })
const done = { type: 'done' }
const on = (type, more = {}) => ({ type, name: 'a', ...more })
const create = (name, value, version, more = {}) => [on('create', { name, value, ...more }), is(value, version, { name, ...more })]
const created = create('a', 'x', 1)
const held = { finalizers: ['f'] }
const [swap, append, get, list] = [on('update', { value: 'y', ifVersion: 1 }), on('append', { value: 'y' }), on('get'), { type: 'list' }]
const apply = (manager, value) => on('apply', { manager, value, force: false })
const b = { name: 'b' }

/**
 * Asserts that after the operations in `before`, the request `last` may get the response `right` but not `wrong`. `before` has pairs of
 * request and response. A request without a response has an unknown outcome.
 */
function check(title, before, last, right, wrong, rules = {}) {
  const verdictOf = (response) => {
    const operations = [...before, [last, response]].map(([input, output], call) => ({
      client: 'c',
      input,
      call,
      ...(output ? { outcome: 'ok', output, return: call + 0.5 } : { outcome: 'unknown' }),
    }))
    return checkLinearizable(apiModel(rules), operations).verdict
  }
  t.strictSame([verdictOf(right), verdictOf(wrong)], ['ok', 'illegal'], title)
}

check('the second of two equal updates of one version conflicts', [created, [swap, is('y', 2)]], swap, refused('Conflict'), is('y', 2))
check('an update cannot conflict without another writer', [created], swap, is('y', 2), refused('Conflict'))
check('a write that changes the value needs a new version', [created], swap, is('y', 5), is('y', 1))
check('an update that changes nothing keeps the version', [created], on('update', { value: 'x' }), is('x', 1), is('x', 2))
check('the second of two equal creates gets AlreadyExists', [created], created[0], refused('AlreadyExists'), is('x', 1))
check('the second of two deletes gets NotFound', [created, [on('delete'), done]], on('delete'), refused('NotFound'), done)
check('a delete that requires another uid conflicts', [created], on('delete', { ifUid: 'v' }), refused('Conflict'), done)
check('two equal patches both apply', [created, [append, is('xy', 2)]], append, is('xyy', 3), is('xy', 2))
check('an unknown patch applies at most once', [created, [append]], get, is('xy', 2), is('xyy', 3))
check('an unknown write may apply late', [created, [swap], [get, is('x', 1)]], get, is('y', 2), is('y', 1))
check('an unknown write has one version', [created, [swap], [get, is('y', 2)]], get, is('y', 2), is('y', 3))
const terminating = is('x', 2, { ...held, isDeleting: true })
check('a finalizer delays a removal', [create('a', 'x', 1, held), [on('delete'), done]], get, terminating, refused('NotFound'))
const shared = [
  [apply('m', 'x'), is('x', 1)],
  [apply('n', 'x'), is('x', 2)],
]
check('a change to a value that two managers own conflicts', shared, apply('m', 'y'), refused('Conflict'), is('y', 3))
const bind = on('bind', { value: 'node' })
check('a second binding to the same node conflicts', [create('a', '', 1), [bind, done]], bind, refused('Conflict'), done)
const two = [create('a', '', 1), create('b', '', 2)]
check('a disruption budget refuses an eviction', [...two, [on('evict'), done]], on('evict', b), refused('TooManyRequests'), done, {
  availableMin: 1,
})
check('a full quota refuses a create', [created], on('create', { ...b, value: 'y' }), refused('Forbidden'), is('y', 2, b), { countMax: 1 })
check('a node port is not given twice', [created], on('create', { ...b, value: 'x' }), refused('Invalid'), is('x', 2, b), {
  hasUniqueValues: true,
})
const volumes = { isValueAssigned: true, hasOtherWriters: true }
check('a volume is not bound to two claims', [...two, [get, is('v', 3)]], on('get', b), is('', 4, b), is('v', 4, b), volumes)
check('a list has every object', two, list, objects(view('', 1), view('', 2, b)), is('', 1))
