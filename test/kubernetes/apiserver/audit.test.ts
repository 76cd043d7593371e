/** Audit logging: policy evaluation, the contents of events, and the file and webhook backends. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { createLogger } from '../../../src/base/log.js'
import { createSystemClock } from '../../../src/base/platform/system-clock.js'
import { createBackend } from '../../../src/kubernetes/apiserver/audit/backend.js'
import type { AuditEvent } from '../../../src/kubernetes/apiserver/audit/event.js'
import { evaluatePolicy } from '../../../src/kubernetes/apiserver/audit/policy.js'
import type { AuditLogSettings, AuditPolicy, AuditRule } from '../../../src/kubernetes/apiserver/audit/protocol.js'
import { truncating } from '../../../src/kubernetes/apiserver/audit/truncate.js'
import { openAuditLog } from '../../../src/kubernetes/apiserver/drivers/audit-log.js'
import { requestInfo } from '../../../src/kubernetes/apiserver/pipeline/router.js'
import { until } from '../../support/cluster.js'
import { createServerHarness } from '../../support/server-harness.js'

t.setTimeout(60_000)

const directory = mkdtempSync(join(tmpdir(), 'troupe-audit-'))
t.teardown(() => rmSync(directory, { recursive: true, force: true }))
const policyOf = (...rules: AuditRule[]): AuditPolicy => ({ rules, omitStages: [], omitManagedFields: false })
const logTo = (name: string, more: Partial<AuditLogSettings> = {}): AuditLogSettings => ({
  path: join(directory, name),
  mode: 'blocking',
  bufferEvents: 100,
  batchEventsMax: 1,
  batchWaitMs: 0,
  maxMegabytes: 100,
  maxBackups: 0,
  maxDays: 0,
  compress: false,
  ...more,
})
const eventsOf = (name: string): AuditEvent[] =>
  readFileSync(join(directory, name), 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as AuditEvent)

t.test('the first matching rule sets the level', async (t) => {
  const level = (rule: Partial<AuditRule>, method: string, path: string, user = { name: 'jane', groups: ['dev'] }): string =>
    evaluatePolicy(policyOf({ level: 'Request', ...rule }), requestInfo(method, path, new URLSearchParams()), user).level
  const pod = '/api/v1/namespaces/web/pods/p'
  const cases: [Partial<AuditRule>, string, string, boolean][] = [
    [{}, 'GET', pod, true],
    [{ users: ['jane'] }, 'GET', pod, true],
    [{ users: ['joe'] }, 'GET', pod, false],
    [{ userGroups: ['dev'] }, 'GET', pod, true],
    [{ userGroups: ['ops'] }, 'GET', pod, false],
    [{ verbs: ['get'] }, 'GET', pod, true],
    [{ verbs: ['list'] }, 'GET', pod, false],
    [{ namespaces: ['web'] }, 'GET', pod, true],
    [{ namespaces: [''] }, 'GET', '/api/v1/nodes/n', true],
    [{ namespaces: ['web'] }, 'GET', '/api/v1/nodes/n', false],
    [{ resources: [{ group: '' }] }, 'GET', pod, true],
    [{ resources: [{ group: 'apps' }] }, 'GET', pod, false],
    [{ resources: [{ resources: ['pods'] }] }, 'GET', pod, true],
    [{ resources: [{ resources: ['pods'] }] }, 'GET', `${pod}/log`, false],
    [{ resources: [{ resources: ['pods/*'] }] }, 'GET', `${pod}/log`, true],
    [{ resources: [{ resources: ['*/log'] }] }, 'GET', `${pod}/log`, true],
    [{ resources: [{ resources: ['*'] }] }, 'GET', `${pod}/log`, true],
    [{ resources: [{ resources: ['pods'], resourceNames: ['p'] }] }, 'GET', pod, true],
    [{ resources: [{ resources: ['pods'], resourceNames: ['q'] }] }, 'GET', pod, false],
    [{ resources: [{ resources: ['pods'] }] }, 'GET', '/healthz', false],
    [{ nonResourceURLs: ['/health*'] }, 'GET', '/healthz', true],
    [{ nonResourceURLs: ['/healthz'] }, 'GET', '/healthz/ping', false],
    [{ nonResourceURLs: ['*'] }, 'GET', pod, false],
  ]
  for (const [rule, method, path, fits] of cases)
    t.equal(level(rule, method, path), fits ? 'Request' : 'None', `${JSON.stringify(rule)} ${path}`)
})

t.test('the server logs events according to its policy', async (t) => {
  const policy: AuditPolicy = {
    rules: [
      { level: 'None', nonResourceURLs: ['/healthz*', '/version'] },
      { level: 'RequestResponse', resources: [{ resources: ['configmaps'] }], omitManagedFields: true },
      { level: 'Request', resources: [{ resources: ['secrets'] }], omitStages: ['RequestReceived'] },
      { level: 'Metadata' },
    ],
    omitStages: [],
    omitManagedFields: false,
  }
  const harness = await createServerHarness({ api: { audit: { policy, log: logTo('audit.log') } } })
  t.teardown(() => harness.close())
  const json = { 'content-type': 'application/json', 'user-agent': 'test/1', 'audit-id': 'my-id' }
  const made = await harness.request('POST', '/api/v1/namespaces/default/configmaps', {
    headers: json,
    body: '{"metadata":{"name":"c"},"data":{"a":"1"}}',
  })
  t.equal(made.status, 201)
  t.equal(made.headers['audit-id'], 'my-id')
  await harness.request('POST', '/api/v1/namespaces/default/secrets', { headers: json, body: '{"metadata":{"generateName":"s-"}}' })
  await harness.request('GET', '/version')
  await harness.request('GET', '/api/v1/namespaces/default/pods/none')
  await harness.request('GET', '/api/v1/nodes', { as: 'nobody' })
  await harness.request('GET', '/api/v1/nodes', { as: 'nobody', headers: { authorization: 'Bearer wrong' } })
  await harness.request('GET', '/api/v1/namespaces', { headers: { 'impersonate-user': 'jane', 'impersonate-group': 'system:masters' } })
  await harness.request('GET', '/api/v1/namespaces/default/pods?watch=1&timeoutSeconds=1')
  const events = await until('the watch has ended', () => {
    const all = eventsOf('audit.log')
    return all.at(-1)?.verb === 'watch' && all.at(-1)?.stage === 'ResponseComplete' && all
  })
  const of = (resource: string, verb: string) => events.filter((event) => event.objectRef?.resource === resource && event.verb === verb)
  const [received, complete] = of('configmaps', 'create')
  t.match(received, {
    kind: 'Event',
    apiVersion: 'audit.k8s.io/v1',
    level: 'RequestResponse',
    auditID: 'my-id',
    stage: 'RequestReceived',
    requestURI: '/api/v1/namespaces/default/configmaps',
    user: { username: 'kubernetes-admin', groups: ['system:masters', 'system:authenticated'] },
    sourceIPs: ['127.0.0.1'],
    userAgent: 'test/1',
    objectRef: { resource: 'configmaps', namespace: 'default', apiVersion: 'v1' },
    requestReceivedTimestamp: /^\d{4}-.*\.\d{6}Z$/,
  })
  t.notOk(received?.annotations ?? received?.requestObject)
  t.match(complete, {
    stage: 'ResponseComplete',
    responseStatus: { code: 201 },
    requestObject: { metadata: { name: 'c' }, data: { a: '1' } },
    responseObject: { kind: 'ConfigMap', metadata: { name: 'c', resourceVersion: String, managedFields: undefined } },
    objectRef: { name: 'c' },
    annotations: { 'authorization.k8s.io/decision': 'allow', 'authorization.k8s.io/reason': '' },
  })
  t.equal(complete?.requestReceivedTimestamp, received?.requestReceivedTimestamp)
  const secrets = of('secrets', 'create')
  t.same(
    secrets.map(({ stage }) => stage),
    ['ResponseComplete'],
    'an omitted stage is not logged',
  )
  t.match(secrets[0], { level: 'Request', requestObject: { metadata: { generateName: 's-' } }, responseObject: undefined })
  t.notOk(
    events.some(({ requestURI }) => requestURI === '/version'),
    'level None',
  )
  t.match(of('pods', 'get').at(-1), {
    level: 'Metadata',
    responseStatus: { status: 'Failure', reason: 'NotFound', code: 404 },
    objectRef: { name: 'none' },
  })
  t.match(
    of('nodes', 'list').filter(({ stage }) => stage === 'ResponseComplete'),
    [
      {
        user: { username: 'system:anonymous' },
        responseStatus: { code: 403 },
        annotations: { 'authorization.k8s.io/decision': 'forbid' },
      },
      { user: { username: '' }, responseStatus: { code: 401, reason: 'Unauthorized' } },
    ],
    'rejected requests are logged too',
  )
  t.match(of('namespaces', 'list').at(-1), { user: { username: 'kubernetes-admin' }, impersonatedUser: { username: 'jane' } })
  t.same(
    of('pods', 'watch').map(({ stage }) => stage),
    ['RequestReceived', 'ResponseStarted', 'ResponseComplete'],
    'the stages of a watch',
  )
  const { text } = await harness.request('GET', '/metrics')
  t.match(text, /^apiserver_audit_event_total \d+$/m)
  t.match(text, /^apiserver_audit_level_total\{level="Metadata"\} \d+$/m)
})

t.test('the log is rotated', async (t) => {
  const settings = logTo('rotated.log', { maxMegabytes: 1, maxBackups: 2, compress: true })
  const log = await openAuditLog(settings)
  const line = `${'x'.repeat(700_000)}\n`
  for (let i = 0; i < 5; i++) {
    await log.append(line)
    // Backup names have millisecond resolution.
    const at = Date.now()
    await until('the clock has moved', () => Date.now() > at)
  }
  await log.close()
  const files = readdirSync(directory).filter((name) => name.startsWith('rotated'))
  t.same(files.filter((name) => /^rotated-\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d\.\d{3}\.log\.gz$/.test(name)).length, 2, 'two backups, compressed')
  t.equal(readFileSync(settings.path).length, line.length, 'the current file has only the last line')
  await t.rejects(openAuditLog(logTo('rotated.log/below')), { code: 'AuditLogFailed', message: /Cannot write the audit log/ })
})

t.test('backends batch, block or drop events according to their mode', async (t) => {
  const clock = createSystemClock({ unref: true })
  const log = createLogger(
    'x',
    () => 0,
    () => {},
  )
  const event = (auditID: string) => ({ auditID }) as AuditEvent
  const sent: string[][] = []
  let lost = 0
  let gate = Promise.resolve()
  const options = { clock, log, lost: (count: number) => void (lost += count) }
  const sink = async (events: readonly AuditEvent[]) => {
    await gate
    sent.push(events.map(({ auditID }) => auditID))
  }
  const backend = createBackend({ ...options, sink, batching: { mode: 'batch', bufferEvents: 3, batchEventsMax: 10, batchWaitMs: 60_000 } })
  for (const id of 'abcdefg') t.equal(backend.record(event(id)), undefined, 'batch mode does not block')
  t.equal(lost, 1, 'the event that overflows the buffer is dropped')
  await backend.flush()
  t.same(sent, [[...'abc'], [...'def']])
  let open = () => {}
  gate = new Promise((resolve) => (open = resolve))
  const blocking = createBackend({ ...options, sink, batching: { mode: 'blocking', bufferEvents: 3, batchEventsMax: 1, batchWaitMs: 0 } })
  let isTaken = false
  const taken = blocking.record(event('e'))?.then(() => void (isTaken = true))
  await Promise.resolve()
  t.notOk(isTaken, 'blocking mode waits for the sink')
  open()
  await taken
  const failing = async () => Promise.reject(new Error('full'))
  const batching = { bufferEvents: 3, batchEventsMax: 1, batchWaitMs: 0 }
  await createBackend({ ...options, sink: failing, batching: { mode: 'blocking', ...batching } }).record(event('f'))
  t.equal(lost, 2, 'in blocking mode, the event is lost and the request continues')
  await t.rejects(
    createBackend({ ...options, sink: failing, batching: { mode: 'blocking-strict', ...batching } }).record(event('g')) ??
      Promise.resolve(),
  )
})

t.test('an oversized event is truncated or dropped', async (t) => {
  const batches: (readonly AuditEvent[])[] = []
  let lost = 0
  const bounds = { eventBytesMax: 200, batchBytesMax: 250 }
  const sink = truncating(
    async (events) => void batches.push(events),
    bounds,
    (count) => void (lost += count),
  )
  const event = (auditID: string, more: object = {}) => ({ auditID, ...more }) as AuditEvent
  const large = 'x'.repeat(200)
  await sink([
    event('a', { requestObject: large }),
    event('b', { annotations: { large } }),
    event('c', { userAgent: 'y'.repeat(160) }),
    event('d'),
  ])
  t.same(batches[0], [event('a', { annotations: { 'audit.k8s.io/truncated': 'true' } })])
  t.match(batches[1], [{ auditID: 'c' }, { auditID: 'd' }], 'batches are split at the size limit')
  t.equal(lost, 1)
})

t.test('the webhook backend sends events and retries on failure', async (t) => {
  const lists: { items: AuditEvent[] }[] = []
  let failures = 2
  const server = createServer((request, response) => {
    let body = ''
    request.on('data', (part: Buffer) => (body += part))
    request.on('end', () => {
      if (failures-- > 0) return void response.writeHead(503).end()
      lists.push(JSON.parse(body) as { items: AuditEvent[] })
      response.writeHead(200).end()
    })
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  t.teardown(() => {
    server.closeAllConnections()
    server.close()
  })
  const endpoint = { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/audit` }
  const webhook = { endpoint, mode: 'batch' as const, bufferEvents: 100, batchEventsMax: 100, batchWaitMs: 20, initialBackoffMs: 5 }
  const policy = policyOf({ level: 'Metadata', resources: [{ resources: ['configmaps'] }] })
  const harness = await createServerHarness({ api: { audit: { policy, webhook } } })
  t.teardown(() => harness.close())
  await harness.request('GET', '/api/v1/namespaces/default/configmaps')
  await until('they have come', () => lists.flatMap(({ items }) => items).length === 2)
  t.match(lists[0], { kind: 'EventList', apiVersion: 'audit.k8s.io/v1', items: [{ stage: 'RequestReceived' }] })
})
