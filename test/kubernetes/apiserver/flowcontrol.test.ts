/** Flow control: FlowSchema matching, seat allocation, fair queuing, max-in-flight, and their metrics and dumps. */
import { request as httpsRequest } from 'node:https'
import t from 'tap'
import type { Clock } from '../../../src/base/clock.js'
import { createMetrics } from '../../../src/base/metrics.js'
import { createRandom } from '../../../src/base/random.js'
import type { FlowSchema } from '../../../src/kubernetes/api/types/flowcontrol-v1.js'
import { currentLimits, nominalLimits } from '../../../src/kubernetes/apiserver/flowcontrol/allocation.js'
import { flowControlObjects } from '../../../src/kubernetes/apiserver/flowcontrol/bootstrap-objects.js'
import { distinguisher, inOrder, matches } from '../../../src/kubernetes/apiserver/flowcontrol/matching.js'
import { createMaxInFlight } from '../../../src/kubernetes/apiserver/flowcontrol/max-in-flight.js'
import { dealHand, QueueSet, type Queuing, type Refusal, type Release } from '../../../src/kubernetes/apiserver/flowcontrol/queue-set.js'
import type { User } from '../../../src/kubernetes/apiserver/pipeline/request.js'
import { requestInfo } from '../../../src/kubernetes/apiserver/pipeline/router.js'
import type { HttpResponse } from '../../../src/kubernetes/http/listener.js'
import { until } from '../../support/cluster.js'
import { createServerHarness, type ServerHarness } from '../../support/server-harness.js'

t.setTimeout(60_000)

/** A clock that advances only through move(). */
function manualClock(): Clock & { move(ms: number): void } {
  let now = 0
  const timers = new Set<{ at: number; run: () => void }>()
  const after = (delayMs: number, run: () => void) => {
    const timer = { at: now + delayMs, run }
    timers.add(timer)
    return { cancel: () => void timers.delete(timer) }
  }
  return {
    now: () => now,
    monotonic: () => now,
    after,
    every: () => ({ cancel() {} }),
    move(ms) {
      now += ms
      for (const timer of [...timers].filter(({ at }) => at <= now)) {
        timers.delete(timer)
        timer.run()
      }
    },
  }
}

const info = (method: string, path: string) => requestInfo(method, path, new URLSearchParams())

t.test('requests match the expected FlowSchema and flow', async (t) => {
  const schemas = inOrder(flowControlObjects.filter(({ kind }) => kind === 'FlowSchema') as unknown as FlowSchema[])
  const of = (name: string, groups: string[], method: string, path: string): string => {
    const user: User = { name, groups: [...groups, 'system:authenticated'] }
    const found = schemas.find((schema) => matches(schema, info(method, path), user))
    return `${found?.metadata?.name} ${found && distinguisher(found, info(method, path), user)}`
  }
  const node = 'system:node:n'
  const kubeSystem = ['system:serviceaccounts', 'system:serviceaccounts:kube-system']
  const lease = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/x'
  const cases: [string, string[], string, string, string][] = [
    ['admin', ['system:masters'], 'GET', '/api/v1/nodes', 'exempt '],
    ['jane', [], 'GET', '/healthz', 'probes '],
    ['jane', [], 'GET', '/healthz/ping', 'probes '],
    ['jane', [], 'GET', '/healthz%2Fping', 'probes '],
    ['jane', [], 'GET', '/healthzx', 'global-default jane'],
    ['system:serviceaccount:kube-system:x:y', [], 'GET', '/api/v1/pods', 'kube-system-service-accounts '],
    ['system:serviceaccount:kube-systems:x', [], 'GET', '/api/v1/pods', 'global-default system:serviceaccount:kube-systems:x'],
    ['system:kube-scheduler', [], 'GET', lease, 'system-leader-election system:kube-scheduler'],
    ['system:kube-scheduler', [], 'GET', '/api/v1/namespaces/a/pods', 'kube-scheduler a'],
    ['system:serviceaccount:kube-system:x', kubeSystem, 'GET', lease, 'workload-leader-election system:serviceaccount:kube-system:x'],
    ['system:serviceaccount:kube-system:x', kubeSystem, 'GET', '/api/v1/namespaces/b/pods', 'kube-system-service-accounts b'],
    ['system:serviceaccount:web:x', ['system:serviceaccounts'], 'GET', '/api/v1/pods', 'service-accounts system:serviceaccount:web:x'],
    [node, ['system:nodes'], 'PATCH', '/api/v1/nodes/n/status', `system-node-high ${node}`],
    [node, ['system:nodes'], 'GET', '/api/v1/pods', `system-nodes ${node}`],
  ]
  for (const [name, groups, method, path, expected] of cases) t.equal(of(name, groups, method, path), expected, `${name} ${method} ${path}`)
  const rule = (resourceRule: object) =>
    ({
      spec: {
        rules: [
          { subjects: [{ kind: 'User', user: { name: '*' } }], resourceRules: [{ verbs: ['*'], apiGroups: ['*'], ...resourceRule }] },
        ],
      },
    }) as FlowSchema
  const anybody: User = { name: 'x', groups: [] }
  t.notOk(matches(rule({ resources: ['pods'], namespaces: ['*'] }), info('GET', '/api/v1/nodes/n'), anybody))
  t.notOk(
    matches(rule({ resources: ['*'], namespaces: ['*'] }), info('GET', '/api/v1/nodes/n'), anybody),
    'a rule without clusterScope does not match a cluster-scoped request',
  )
  t.ok(matches(rule({ resources: ['*'], clusterScope: true }), info('GET', '/api/v1/nodes/n'), anybody))
  t.notOk(
    matches(rule({ resources: ['pods'], namespaces: ['a'] }), info('GET', '/api/v1/namespaces/a/pods/p/status'), anybody),
    'a rule for a resource does not match its subresource',
  )
})

t.test('seats are divided by shares and lent by demand', async (t) => {
  const level = (name: string, shares: number, lendablePercent = 0, borrowingLimitPercent?: number) => ({
    apiVersion: 'flowcontrol.apiserver.k8s.io/v1' as const,
    kind: 'PriorityLevelConfiguration' as const,
    metadata: { name },
    spec: {
      type: 'Limited',
      limited: {
        nominalConcurrencyShares: shares,
        lendablePercent,
        ...(borrowingLimitPercent === undefined ? {} : { borrowingLimitPercent }),
      },
    },
  })
  const limits = nominalLimits([level('a', 10, 50), level('b', 30, 0, 0), level('c', 60, 90, 100)], 100)
  t.same(Object.fromEntries(limits), {
    a: { nominal: 10, min: 5, max: 100 },
    b: { nominal: 30, min: 30, max: 30 },
    c: { nominal: 60, min: 6, max: 100 },
  })
  const at = (demand: Record<string, number>) => Object.fromEntries(currentLimits(limits, new Map(Object.entries(demand)), 100))
  const loaded = at({ a: 90, b: 0, c: 0 })
  t.ok((loaded.a ?? 0) >= 50 && loaded.b === 30 && (loaded.c ?? 0) >= 6, 'a busy level borrows only the lendable seats')
  t.same(at({ a: 100, b: 100, c: 100 }), { a: 10, b: 30, c: 60 }, 'under full load each level gets its nominal seats')
  t.ok(Object.values(loaded).reduce((x, y) => x + y) <= 102, 'the total is within rounding of the limit')
})

t.test('a dealt hand has no duplicate cards', async (t) => {
  const seed = process.env['TROUPE_SEED'] ?? '1'
  const random = createRandom(seed)
  for (let i = 0; i < 200; i++) {
    const deck = 1 + random.below(128)
    const size = 1 + random.below(Math.min(8, deck))
    const hand = dealHand(BigInt(random.below(2 ** 31)) * BigInt(random.below(2 ** 31)), deck, size)
    if (hand.length !== size || new Set(hand).size !== size || hand.some((card) => card < 0 || card >= deck))
      t.fail(`${hand} of ${deck}, seed ${seed}`)
  }
  t.same(dealHand(0n, 8, 3), [0, 1, 2])
  t.same(dealHand(7n, 8, 1), [7])
})

const queuing: Queuing = { queues: 4, handSize: 1, queueLengthLimit: 3 }

function enter(set: QueueSet, flow: string, hash: bigint, signal = new AbortController().signal) {
  const result: { seat?: Release | Refusal } = {}
  const entered = set.enter({ schema: 's', flow, hash: () => hash, signal: () => signal, waitMsMax: 1000 })
  if (entered instanceof Promise) void entered.then((seat) => (result.seat = seat))
  else result.seat = entered
  return result
}
const turn = () => new Promise<void>((resolve) => setImmediate(resolve))
const leave = ({ seat }: { seat?: Release | Refusal }) => {
  if (typeof seat !== 'function') throw new Error(`no seat but ${seat}`)
  seat()
}

t.test('a flooding flow does not starve another', async (t) => {
  const clock = manualClock()
  const set = new QueueSet(clock, 1, { ...queuing, queueLengthLimit: 10 })
  const first = enter(set, 'flood', 0n)
  const floods = Array.from({ length: 6 }, () => enter(set, 'flood', 0n))
  const one = enter(set, 'mouse', 1n)
  t.equal(set.waiting, 7)
  clock.move(10)
  leave(first)
  await turn()
  t.ok(one.seat, "the other flow's request is next, although it arrived last")
  t.notOk(floods[0]?.seat)
  clock.move(10)
  leave(one)
  await turn()
  t.ok(floods[0]?.seat && !floods[1]?.seat, 'then the flood continues in order, one request at a time')
  t.equal(set.executing, 1)
})

t.test('queues enforce their length, timeout and cancellation', async (t) => {
  const clock = manualClock()
  const set = new QueueSet(clock, 1, queuing)
  const busy = enter(set, 'a', 0n)
  const abort = new AbortController()
  const waiting = [enter(set, 'a', 0n), enter(set, 'a', 0n, abort.signal), enter(set, 'a', 0n)]
  t.equal(enter(set, 'a', 0n).seat, 'queue-full')
  abort.abort()
  await turn()
  t.equal(waiting[1]?.seat, 'cancelled')
  clock.move(1000)
  await turn()
  t.same([waiting[0]?.seat, waiting[2]?.seat], ['time-out', 'time-out'])
  t.same([set.executing, set.waiting], [1, 0])
  leave(busy)
  leave(busy)
  t.equal(set.executing, 0, 'releasing a seat twice frees it once')
  t.same(set.counts, { dispatched: 1, rejected: 1, timedOut: 2, cancelled: 1 })
  const none = new QueueSet(clock, 1, undefined)
  enter(none, 'a', 0n)
  t.equal(enter(none, 'a', 0n).seat, 'concurrency-limit', 'a level without queues')
  const shrinking = new QueueSet(clock, 1, queuing)
  enter(shrinking, 'a', 0n)
  const stranded = enter(shrinking, 'a', 3n)
  shrinking.configure(2, { ...queuing, queues: 2 })
  await turn()
  t.type(stranded.seat, 'function', 'a waiting request is dispatched after a reconfiguration')
})

t.test('max-in-flight limits reads and writes separately', async (t) => {
  const metrics = createMetrics()
  const control = createMaxInFlight({ fairness: false, readsMax: 1, writesMax: 1 }, metrics)
  let open: () => void = () => {}
  const gate = new Promise<void>((resolve) => (open = resolve))
  const done: HttpResponse = { type: 'whole', status: 200, headers: {}, body: '' }
  const send = (method: string, path: string, groups: string[] = []) =>
    control.handle({ incoming: {} as never, info: info(method, path), user: { name: 'x', groups }, headers: {} }, async () => {
      await gate
      return done
    })
  const read = send('GET', '/api/v1/nodes/n')
  t.match(await send('GET', '/api/v1/nodes/n'), { status: 429, headers: { 'retry-after': '1' }, body: /^Too many requests/ })
  const write = send('POST', '/api/v1/namespaces')
  t.match(await send('DELETE', '/api/v1/namespaces/x'), { status: 429 })
  const [master, watch] = [send('GET', '/api/v1/nodes', ['system:masters']), send('GET', '/api/v1/watch/nodes')]
  control.gauge()
  t.match(metrics.text(), /apiserver_current_inflight_requests\{request_kind="readOnly"\} 2/)
  open()
  for (const one of [read, write, master, watch]) t.match(await one, { status: 200 })
  t.match(await send('GET', '/api/v1/nodes/n'), { status: 200 }, 'requests succeed again after the load')
})

/** Starts a POST whose body is sent only by end(). */
function slowRequest({ port, pki }: ServerHarness, token: string): { end(): void; readonly status: Promise<number> } {
  const body = '{"metadata":{"name":"slow"}}'
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json', 'content-length': body.length }
  const path = '/api/v1/namespaces/default/configmaps'
  const request = httpsRequest({ host: '127.0.0.1', port, method: 'POST', path, ca: pki.caCertificate, agent: false, headers })
  const status = new Promise<number>((resolve) => {
    request.on('response', (response) => {
      response.resume()
      resolve(response.statusCode ?? 0)
    })
    request.on('error', () => resolve(0))
  })
  request.flushHeaders()
  return { end: () => void request.end(body), status }
}

t.test('the server applies priority and fairness and reports it', async (t) => {
  const harness = await createServerHarness({
    api: { flowControl: { fairness: true, readsMax: 400, writesMax: 200 } },
    staticTokens: [{ token: 'jane', user: { name: 'jane', groups: [] } }],
  })
  t.teardown(() => harness.close())
  const path = '/apis/flowcontrol.apiserver.k8s.io/v1'
  const list = async (resource: string) =>
    (await harness.request('GET', `${path}/${resource}`)).json.items as { metadata: { name: string; uid: string } }[]
  const levels = await list('prioritylevelconfigurations')
  t.same(
    levels.map(({ metadata }) => metadata.name),
    ['catch-all', 'exempt', 'global-default', 'leader-election', 'node-high', 'system', 'workload-high', 'workload-low'],
  )
  const schemas = await list('flowschemas')
  const uid = (items: typeof levels, name: string) => items.find(({ metadata }) => metadata.name === name)?.metadata.uid
  const jane = { as: 'nobody' as const, headers: { authorization: 'Bearer jane' } }
  const version = await harness.request('GET', '/version', jane)
  t.equal(version.headers['x-kubernetes-pf-flowschema-uid'], uid(schemas, 'global-default'))
  t.equal(version.headers['x-kubernetes-pf-prioritylevel-uid'], uid(levels, 'global-default'))
  t.equal((await harness.request('GET', '/api/v1/nodes')).headers['x-kubernetes-pf-flowschema-uid'], uid(schemas, 'exempt'))

  // Give jane her own level with a single seat. While it is taken, other users are unaffected.
  const json = { 'content-type': 'application/json' }
  const post = (resource: string, body: object) =>
    harness.request('POST', `${path}/${resource}`, { headers: json, body: JSON.stringify(body) })
  const limited = { nominalConcurrencyShares: 0, limitResponse: { type: 'Reject' } }
  t.equal((await post('prioritylevelconfigurations', { metadata: { name: 'one' }, spec: { type: 'Limited', limited } })).status, 201)
  const rules = [
    {
      subjects: [{ kind: 'User', user: { name: 'jane' } }],
      nonResourceRules: [{ verbs: ['*'], nonResourceURLs: ['*'] }],
      resourceRules: [{ verbs: ['*'], apiGroups: ['*'], resources: ['*'], clusterScope: true, namespaces: ['*'] }],
    },
  ]
  const spec = { priorityLevelConfiguration: { name: 'one' }, matchingPrecedence: 10, rules }
  t.equal((await post('flowschemas', { metadata: { name: 'hers' }, spec })).status, 201)
  const binding = {
    metadata: { name: 'jane' },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'cluster-admin' },
    subjects: [{ kind: 'User', apiGroup: 'rbac.authorization.k8s.io', name: 'jane' }],
  }
  await harness.request('POST', '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', { headers: json, body: JSON.stringify(binding) })
  // A request that is waiting for its body holds the seat.
  const slow = slowRequest(harness, 'jane')
  const refused = await until('she is refused', async () => {
    const answer = await harness.request('GET', '/api/v1/namespaces/default/configmaps/none', jane)
    return answer.status === 429 && answer
  })
  t.match(refused, { headers: { 'retry-after': '1', 'x-kubernetes-pf-flowschema-uid': String }, text: /^Too many requests/ })
  t.equal((await harness.request('GET', '/api/v1/nodes')).status, 200, 'other users are not rejected')
  const loadOfHers = async () =>
    (await harness.request('GET', '/metrics')).text.match(/(?<=^apiserver_flowcontrol_current_)\w+\{flow_schema="hers".*/gm).sort()
  const load = (executing) =>
    Object.entries({ executing_requests: executing, executing_seats: executing, inqueue_requests: 0 }).map(
      ([name, value]) => `${name}{flow_schema="hers",priority_level="one"} ${value}`,
    )
  t.same(await loadOfHers(), load(1))
  slow.end()
  await until(
    'her seat is free again',
    async () => (await harness.request('GET', '/api/v1/namespaces/default/configmaps/none', jane)).status === 404,
  )
  t.same(await loadOfHers(), load(0))
  const { text } = await harness.request('GET', '/metrics')
  t.match(text, /apiserver_flowcontrol_rejected_requests_total\{flow_schema="hers",priority_level="one",reason="concurrency-limit"\} \d+/)
  t.match(text, /^apiserver_current_inflight_requests\{request_kind="readOnly"\} [1-9]/m)
  t.match(text, /apiserver_flowcontrol_nominal_limit_seats\{priority_level="workload-low"\} 2\d\d/)
  const dump = async (name: string) => (await harness.request('GET', `/debug/api_priority_and_fairness/${name}`)).text
  t.match(
    await dump('dump_priority_levels'),
    /^PriorityLevelName, +ActiveQueues, .*\n(.*\n)*one, +0, +true, +false, +0, +0, +\d+, +\d+, +0, +0$/m,
  )
  t.match(await dump('dump_queues'), /^workload-low, +127, /m)
  t.match(await dump('dump_requests'), /^PriorityLevelName, /)
  t.equal((await harness.request('GET', '/debug/api_priority_and_fairness/nonsense')).status, 404)
  t.equal((await harness.request('GET', '/configz')).status, 200)
  const watch = await harness.request('GET', '/api/v1/namespaces/default/configmaps?watch=1&timeoutSeconds=1', jane)
  t.equal(watch.status, 200, 'a watch succeeds with a single seat')
})

t.test('with priority and fairness off, there are no APF headers or dumps', async (t) => {
  const harness = await createServerHarness({ api: { flowControl: { fairness: false, readsMax: 400, writesMax: 200 } } })
  t.teardown(() => harness.close())
  const { headers } = await harness.request('GET', '/api/v1/nodes')
  t.notOk(headers['x-kubernetes-pf-flowschema-uid'])
  t.equal((await harness.request('GET', '/debug/api_priority_and_fairness/dump_queues')).status, 404)
})

t.test("a FlowSchema's Dangling condition follows its priority level", async (t) => {
  const harness = await createServerHarness()
  t.teardown(() => harness.close())
  const path = '/apis/flowcontrol.apiserver.k8s.io/v1'
  const post = (resource: string, body: object) =>
    harness.request('POST', `${path}/${resource}`, { headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) })
  const missing = async () => {
    const { json } = await harness.request('GET', `${path}/flowschemas`, {
      headers: { accept: 'application/json;as=Table;g=meta.k8s.io;v=v1' },
    })
    return Object.fromEntries(json.rows.map(({ cells }: { cells: string[] }) => [cells[0], cells.at(-1)]))
  }
  t.match(await missing(), { exempt: 'False', 'catch-all': 'False', 'global-default': 'False' })
  await post('flowschemas', { metadata: { name: 'own' }, spec: { priorityLevelConfiguration: { name: 'later' }, matchingPrecedence: 7 } })
  await until('its level is missing', async () => (await missing())['own'] === 'True')
  const limited = { limitResponse: { type: 'Reject' } }
  await post('prioritylevelconfigurations', { metadata: { name: 'later' }, spec: { type: 'Limited', limited } })
  await until('it is there', async () => (await missing())['own'] === 'False')
  await harness.request('DELETE', `${path}/prioritylevelconfigurations/later`)
  await until('it is gone', async () => (await missing())['own'] === 'True')
})

t.test('at shutdown, watches end and requests in flight complete', async (t) => {
  const harness = await createServerHarness({ staticTokens: [{ token: 'jane', user: { name: 'jane', groups: ['system:masters'] } }] })
  const watch = harness.request('GET', '/api/v1/namespaces/default/configmaps?watch=1&timeoutSeconds=60')
  const slow = slowRequest(harness, 'jane')
  await until('both are under way', async () => {
    const { text } = await harness.request('GET', '/metrics')
    return /verb="WATCH"/.test(text)
  })
  const closed = harness.close(5_000)
  t.equal((await watch).status, 200, 'the watch ends normally')
  slow.end()
  await closed
  t.match(await slow.status, 201, 'the request in flight gets its response')
})
