/** Which failures of the runs without faults stop a hunt. No cluster runs here. */
import t from 'tap'
import { SecretValues } from '../../../src/faults/verdicts/secrets.js'
import { classify } from '../../../src/finders/hunt/requests.js'
import { failuresInEveryRun } from '../../../src/finders/hunt/search/failing-baseline.js'
import { isRpcError } from '../../../src/finders/hunt/service/body.js'

const call = (label, status, refusal = status >= 300 ? '' : undefined) => ({ label, isWrite: !/^GET/.test(label), status, refusal })
const write = (method, path, status, refusal?) => ({ request: classify({ method, path: `/api/v1/namespaces/a/${path}` }), status, refusal })
const runOf = (parts) => ({ calls: [], requests: [], states: [], failures: [], ...parts })
const login = call('POST /login', 200)

function messagesOf(runs, ignore = [], secrets = new SecretValues()) {
  const failures = failuresInEveryRun(runs.map(runOf), { settings: { ignore }, observer: { secrets } })
  return failures.map(({ message }) => message).join('\n')
}

t.test('calls that the service never accepts', async (t) => {
  for (const [title, calls, message] of [
    ...[301, 400, 401, 404, 409, 500].map((status) => [
      `every write gets ${status}`,
      [call('GET /a', 200), call('PUT /a', status, 'wrong\nregion')],
      `the service call "PUT /a" was always refused with ${status} (wrong region)`,
    ]),
    ['no write gets a response', [call('PUT /a')], 'the service call "PUT /a" never got a response'],
    [
      'an error has status 200',
      [call('host.create', 200, 'denied')],
      'the service call "host.create" was always refused with 200 (denied)',
    ],
    ['only the login works', [login, call('PUT /a', 403)], 'the service call "PUT /a" was always refused with 403'],
    ['a create has a wrong path', [login, call('POST /a', 404)], 'the service call "POST /a" was always refused with 404'],
    [
      'a refused read prevents all writes',
      [call('GET /health', 200), call('GET /a', 401)],
      'the service call "GET /a" was always refused with 401',
    ],
    ['a retry works', [call('PUT /a', 503), call('PUT /a', 200)], ''],
    ['it works for another id', [call('PUT /b-1', 400), call('PUT /b-2', 200)], ''],
    ['something is already gone', [login, call('DELETE /a', 404), call('DeleteQueue', 400, 'NonExistentQueue')], ''],
    ['something already exists', [login, call('PUT /a', 409), call('CreateGroup', 400, 'ResourceAlreadyExists')], ''],
    ['a read fails beside writes that work', [login, call('GET /a', 501)], ''],
    ['an optional key is absent', [call('GET /a', 200), call('GET /b', 404)], ''],
  ])
    t.equal(messagesOf([{ calls }, { calls }]), message, title)
})

t.test('an error of JSON-RPC or GraphQL is told from a result', async (t) => {
  const errors = [{ message: 'denied' }]
  const isError = (body) => isRpcError(JSON.stringify(body))
  t.same([{ jsonrpc: '2.0', error: { code: 1 } }, { errors }, { errors, data: { add: null } }].map(isError), [true, true, true])
  t.same([{ jsonrpc: '2.0', error: null }, { errors: [] }, { errors, data: { add: 1 } }, { error: 'x' }].filter(isError), [])
})

t.test('writes that the API server never accepts', async (t) => {
  for (const [requests, message] of [
    [[write('POST', 'secrets', 403, 'forbidden')], 'the API request "create secrets" was always refused with 403 (forbidden)'],
    [
      [write('PUT', 'services/a', 200), write('PUT', 'services/b', 422)],
      'the API request "update services a/b" was always refused with 422',
    ],
    [[write('PUT', 'pods/a/status', 404)], 'the API request "update pods/status a/a" was always refused with 404'],
    [[write('POST', 'secrets', 403), write('POST', 'secrets', 201)], ''],
    [[write('POST', 'secrets', 409), write('DELETE', 'secrets/a', 404), write('POST', 'pods/a/eviction', 429)], ''],
    [[write('GET', 'secrets', 403), write('POST', 'secrets')], ''],
  ])
    t.equal(messagesOf([{ requests }]), message)
})

t.test('a custom resource that always reports an error', async (t) => {
  const widget = (status) => ({ apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'a', namespace: 'b' }, status })
  const messageFor = (...lists) => messagesOf([{ states: lists.map((objects) => ({ objects })) }])
  const failed = widget({ phase: 'Failed' })
  t.equal(messageFor([], [widget()], [failed]), 'the status of Widget b/a always reports an error (phase: Failed)')
  t.equal(messageFor([failed], [widget({ phase: 'Done' })]), '', 'the workload may test a bad spec')
  t.equal(messageFor([widget({ phase: 'Ready', lastError: 'a timeout' })]), '')
  t.equal(messageFor([failed, { apiVersion: 'v1', kind: 'Pod', metadata: { ownerReferences: [{}] } }]), '', 'its pods are simulated')
})

t.test('a failure stops the hunt only if all runs have it, and it is not ignored', async (t) => {
  const refused = (id) => ({ calls: [call(`PUT /b-${id}`, 400)] })
  const looping = { failures: [{ check: 'NoHotLoop', message: 'Widget a: 100 writes' }] }
  t.match(messagesOf([refused(1), refused(2)]), 'always refused')
  t.equal(messagesOf([looping, looping]), 'NoHotLoop is violated by Widget a: 100 writes')
  t.equal(messagesOf([refused(1), looping]), '')
  t.equal(messagesOf([refused(1)], ['NoRefusedWrites']), '')
})

t.test("a Secret in the service's error is masked", async (t) => {
  const secrets = new SecretValues()
  secrets.add({ secret: '', key: 'password', value: 'correct-horse-battery', isBase64: false })
  t.notMatch(messagesOf([{ calls: [call('PUT /a', 401, `${'x'.repeat(145)} correct-horse-battery`)] }], [], secrets), 'correct')
})
