/** How calls to an outside service are named, counted and searched for credentials. No cluster runs here. */
import t from 'tap'
import { Hidden } from '../../../src/faults/verdicts/hidden.js'
import { SecretValues } from '../../../src/faults/verdicts/secrets.js'
import { callAt, commonCalls } from '../../../src/finders/hunt/faults/call-places.js'
import { objectWithoutAddress, withAddress, withoutAddress } from '../../../src/finders/hunt/service/address.js'
import { ownIdsOf } from '../../../src/finders/hunt/service/body.js'
import { CallLog } from '../../../src/finders/hunt/service/call-log.js'
import { classifyCall } from '../../../src/finders/hunt/service/classify.js'
import { whole } from '../../../src/finders/hunt/service/http.js'

const form = { 'content-type': 'application/x-www-form-urlencoded; charset=utf-8' }
function request(line, body = '', headers = {}) {
  const [method, target] = line.split(' ')
  return { method, target, headers, body: Buffer.from(typeof body === 'string' ? body : JSON.stringify(body)) }
}
const query = (action, more = '') => request('POST /', `Action=${action}&Version=2016-11-15${more}`, form)
const json = (operation, body = {}) => request('POST /', body, { 'x-amz-target': `DynamoDB_20120810.${operation}` })

t.test('a call is classified as a read or a write, even if both use POST', async (t) => {
  for (const [sent, expected] of [
    [query('DescribeVpcs'), 'read DescribeVpcs'],
    [query('CreateTags', '&ResourceId.1=vpc-1'), 'write CreateTags ResourceId.1=vpc-1'],
    [query('DeleteAccessKey', '&AccessKeyId=AKIA1&UserName=a'), 'write DeleteAccessKey UserName=a'],
    [request('GET /?Action=DeleteQueue&Version=2012-11-05'), 'write DeleteQueue'],
    [json('BatchGetItem'), 'read BatchGetItem'],
    [json('BatchWriteItem'), 'write BatchWriteItem'],
    [json('CreateListener', { TableName: 'a' }), 'write CreateListener TableName=a'],
    [json('ListenToEvents'), 'write ListenToEvents'],
    [json('ReceiveMessage'), 'write ReceiveMessage'],
    [json('GetOrCreateUser'), 'write GetOrCreateUser'],
    [request('POST /service/Granite/operation/ListMetrics'), 'read ListMetrics'],
    [request('POST /twirp/acme.v1.Users/DeleteUser'), 'write DeleteUser'],
    [request('POST /api', { jsonrpc: '2.0', method: 'host.get' }), 'read host.get'],
    [request('POST /api', { jsonrpc: '2.0', method: 'host.create' }), 'write host.create'],
    [request('POST /graphql', { query: '{ users(note: "} mutation") { id } }' }), 'read query users'],
    [request('POST /graphql', { query: '# a\nmutation Add { addUser { id } }' }), 'write mutation addUser'],
    [request('POST /v1/topics/a:getIamPolicy'), 'read POST /v1/topics/a:getIamPolicy'],
    [request('POST /v1/topics/a:setIamPolicy'), 'write POST /v1/topics/a:setIamPolicy'],
    [request('POST /logs/_search?q=a'), 'read POST /logs/_search'],
    [request('PUT /indexes/search'), 'write PUT /indexes/search'],
    [request('POST /rules', { Action: 'List', query: 'a' }), 'write POST /rules'],
    [request('LIST /v1/sys/policies'), 'read LIST /v1/sys/policies'],
    [request('PUT /photos?tagging=&token=hunter2hunter2'), 'write PUT /photos?tagging'],
  ]) {
    const { isWrite, label, object } = classifyCall(sent)
    t.equal(`${isWrite ? 'write' : 'read'} ${label} ${object}`.trim(), expected)
  }
})

/** Passes calls through a CallLog, and returns the recorded run. Each exchange is a request and the body of its response. */
async function recorded(exchanges) {
  const [secrets, timeline] = [new SecretValues(), []]
  const { signal } = new AbortController()
  const run = { calls: [], changes: [{}], writes: [], signal, record: (_, message) => timeline.push(message) }
  let reply = ''
  const log = new CallLog(run, { forward: async () => ({ status: 200, headers: {}, body: [Buffer.from(reply)] }) }, secrets)
  for (const [sent, body = ''] of exchanges) {
    reply = body
    await whole(await log.serve({}, sent, signal))
  }
  return { ...run, secrets, timeline }
}

t.test('credentials are masked, and the names and ids of resources are not', async (t) => {
  const { secrets, timeline, calls } = await recorded([
    [request('POST /users?api_key=query-key-1', { user: { password: 'pass"word-2' } }, { authorization: 'Bearer bearer-token-3' })],
    [request('POST /login', '', { 'x-vault-token': 'vault-token-4' }), '{"auth":{"client_token":"issued-token-5"}}'],
    [
      query('CreateAccessKey', '&ClientToken=client-token-6'),
      '<SecretAccessKey>secret&amp;7</SecretAccessKey><Key>team-name</Key><Id>AIDA7xK2p9</Id>',
    ],
  ])
  const hidden = ['query-key-1', 'pass"word-2', 'bearer-token-3', 'vault-token-4', 'issued-token-5', 'secret&7']
  for (const value of hidden) t.notMatch(secrets.mask(`failed with ${value}.`), value)
  for (const value of ['client-token-6', 'team-name', 'AIDA7xK2p9']) t.equal(secrets.mask(value), value)
  t.strictSame(timeline, ['service POST /users: 200', 'service POST /login: 200', 'service CreateAccessKey: 200'])
  for (const value of hidden) t.notMatch(JSON.stringify(calls), value)
})

// A place identifies a call across runs by its request and the number of its occurrence. 'POST /buckets/*/keys 2' is the second such
// request. "read back" marks a write whose effect a later read showed.
t.test('places have no generated ids, and leave out what later reconciles repeat', async (t) => {
  const runOf = (id, more = []) =>
    recorded([
      [request('GET /buckets'), '[]'],
      [request('POST /buckets', { name: 'a' }), `{"id":"${id}"}`],
      [request(`GET /buckets/${id}`), '{}'],
      [request(`POST /buckets/${id}/keys`)],
      [request(`POST /buckets/${id}/keys`)],
      [request('PUT /policies/fixed')],
      [request('GET /buckets'), '[]'],
      [request('GET /buckets'), '[]'],
      [request('PUT /policies/fixed')],
      ...more,
    ])
  const runs = [await runOf('b-111111', [[request('DELETE /rare')]]), await runOf('b-222222')]
  const hidden = new Hidden()
  const secrets = new SecretValues()
  const placed = commonCalls({ runs, testbed: { hidden, observer: { secrets } } })
  t.strictSame(
    placed.map(({ place, calls }) => `${place.request} ${place.occurrence}${calls[0].isReadBack ? ' read back' : ''}`),
    [
      ...['GET /buckets 1', 'POST /buckets 1 read back', 'GET /buckets/* 1', 'POST /buckets/*/keys 1', 'POST /buckets/*/keys 2'],
      ...['PUT /policies/fixed 1', 'GET /buckets 2'],
    ],
  )
  t.same(Object.fromEntries(hidden.counts().map(({ filter, count }) => [filter, count])), { 'repeated-request': 2, 'unsteady-request': 1 })
  const later = await runOf('b-333333')
  t.equal(callAt(placed[4].place, later), later.calls[4])
  t.equal(callAt({ ...placed[4].place, change: 2 }, later), undefined)
})

t.test('a place has no credential, also after thousands of repeated reads', async (t) => {
  const run = await recorded([...Array(5_001).fill([request('GET /')]), [request('POST /hooks/Zk9qT3hLmN82vXw1aB')]])
  run.secrets.add({ secret: 'default/hook', key: 'token', value: 'Zk9qT3hLmN82vXw1aB', isBase64: false })
  const placed = commonCalls({ runs: [run, run], testbed: { hidden: new Hidden(), observer: run } })
  t.strictSame(
    placed.map(({ place }) => place.request),
    ['GET /', 'POST /hooks/*'],
  )
})

t.test("only a resource's own id counts as new", async (t) => {
  const json = '{"id":"db-000017","projectId":"proj-100200","owner":{"id":"user-300400"}}'
  t.strictSame(ownIdsOf('POST /dbs', '', json), ['db-000017'])
  const xml = '<requestId>req-123456</requestId><subnetId>subnet-0a1b2c</subnetId><vpcId>vpc-0a1b2c</vpcId>'
  t.strictSame(ownIdsOf('CreateSubnet', '', xml), ['subnet-0a1b2c'])
  t.strictSame(ownIdsOf('CreateQueue', '/accounts/123456789012/jobs-000001', '{"QueueUrl":"http://a/123456789012/jobs"}'), ['jobs-000001'])
})

t.test("only the addresses of the job's own service are substituted and masked", async (t) => {
  const service = { url: 'http://127.0.0.1:4000', directUrl: 'http://127.0.0.1:5000' }
  const secret = (url) => ({ apiVersion: 'v1', kind: 'Secret', data: { url: btoa(url), key: '/w==' } })
  t.strictSame(objectWithoutAddress(secret(service.url), service), secret('http://<service>'))
  t.strictSame(withAddress(['--url={service}/v1', `\${service}`], service.url), ['--url=http://127.0.0.1:4000/v1', `\${service}`])
  t.equal(withoutAddress('http://127.0.0.1:4000/a 127.0.0.1:5000 127.0.0.1:40001', service), 'http://<service>/a <service> 127.0.0.1:40001')
})
