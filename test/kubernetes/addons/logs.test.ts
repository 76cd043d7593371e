import { once } from 'node:events'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { apiOf, startCluster, until } from '../../support/cluster.js'

/** A bulk endpoint that can be down, and that throttles every 100th document once. */
const sink = { isUp: false, isBlocked: false, documents: new Map(), seen: new Set() }
const server = createServer(async (request, response) => {
  const lines = (await text(request).catch(() => ''))
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line))
  if (!sink.isUp || request.headers.authorization !== `Basic ${btoa('me:secret')}`) return response.destroy()
  const items = lines.flatMap(({ create }, i) => (create ? [{ create: createDocument(create._id, lines[i + 1]) }] : []))
  response.setHeader('content-type', 'application/json').end(JSON.stringify({ items }))
})
function createDocument(id, document) {
  if (sink.isBlocked) return { status: 403, error: { type: 'cluster_block_exception', reason: '\n\tRoot causes:\n\t\tthe disk is full' } }
  if (sink.documents.has(id)) return { status: 409 }
  if (!sink.seen.has(id) && sink.seen.add(id).size % 100 === 0) return { status: 429, error: { type: 'rejected_execution_exception' } }
  if (document.message === 'refuse me') return { status: 400, error: { type: 'mapper_parsing_exception', reason: 'bad field' } }
  sink.documents.set(id, document)
  return { status: 201 }
}
await once(server.listen(0, '127.0.0.1'), 'listening')
t.teardown(() => void server.close())

const opensearch = `http://me:secret@127.0.0.1:${server.address().port}`
const cluster = await startCluster(t, { runtime: 'process', nodes: 1, replicas: 1, addons: 'logs', addonOptions: { logs: { opensearch } } })
const api = apiOf(cluster.kubeconfig)
t.teardown(api.close)
const retained = async () => (await api.request('GET', '/api/v1/nodes/node-1/proxy/logs/deleted/')).body?.deleted ?? []
const linesOf = async (pod) => (await cluster.logs.search({ pod, limit: 10_000 })).records.map(({ message }) => message)
const collected = (pod, count) => until(`${count} lines of ${pod}`, () => linesOf(pod).then((lines) => lines.length >= count && lines))
const event = (reason) => until(reason, async () => (await cluster.client.list('events', { fieldSelector: `reason=${reason}` }))[0])
const container = (name, script) => ({ name, image: 'busybox', command: ['sh', '-c', script] })
const runPod = (name, script, spec) =>
  cluster.apply({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, labels: { app: name } },
    spec: { restartPolicy: 'Never', containers: [container('main', script)], ...spec },
  })

await t.test('an unreachable sink gives an event, and collection continues', async (t) => {
  await runPod('short', 'echo refuse me; printf "no newline"', { initContainers: [container('init', 'echo first >&2')] })
  t.same(await collected('short', 3), ['first', 'refuse me', 'no newline'])
  t.match((await event('LogExportFailed')).message, /^Cannot export logs to http:\/\/127.0.0.1:\d+\/troupe-logs: \w/)
  sink.isBlocked = true
  sink.isUp = true
  const failures = () => cluster.client.list('events', { fieldSelector: 'reason=LogExportFailed' })
  const { message } = await until('the refusal', async () => (await failures()).find((one) => one.message.includes('cluster_block')))
  t.match(message, 'Root causes: the disk is full', 'on one line, because kubectl prints only the first')
  sink.isBlocked = false
  t.match((await event('LogsDropped')).message, 'bad field')
})

await t.test('no line is lost or repeated when actors are killed, and lines outlive their pod', async (t) => {
  await runPod('counter', 'trap "echo bye; exit" TERM; i=0; while :; do for _ in 1 2 3; do echo $i; i=$((i+1)); done; sleep 0.1; done')
  const progress = async () => collected('counter', (await linesOf('counter')).length + 10)
  for (const actor of ['logs-addon', 'kubelet-node-1', 'logs-addon', 'apiserver', 'logs-addon']) {
    await progress()
    t.ok(await cluster.kill(actor))
  }
  await progress()
  await cluster.client.delete('pod/counter')
  await cluster.waitFor('pod/counter', 'deleted')
  const lines = await until('the last line', () => linesOf('counter').then((found) => found.at(-1) === 'bye' && found))
  t.same(lines, [...lines.slice(1).map((_, i) => String(i)), 'bye'])
  t.equal((await linesOf('short')).length, 3)
  t.match((await cluster.logs.search({ text: 'bye' })).records, [
    { namespace: 'default', container: 'main', node: 'node-1', labels: { app: 'counter' } },
  ])
  t.equal((await cluster.logs.search({ actor: 'logs-addon', regex: '^ended .*killed by request' })).records.length, 3)

  const exported = () => [...sink.documents.values()].filter(({ pod }) => pod === 'counter').map(({ message }) => message)
  await until('the export', () => exported().length >= lines.length)
  t.same(exported().sort(), lines.sort())
})

await t.test('pods that come and go while the collector is down are collected, once and by uid', async (t) => {
  await runPod('forced', 'trap "echo last; exit" TERM; echo first; sleep 99 & wait')
  await collected('forced', 1)
  const fault = await cluster.chaos.inject({ type: 'partition', a: ['logs-addon'], b: ['apiserver'] })
  await cluster.kill('logs-addon')
  const uids = []
  for (const word of ['one', 'two']) {
    await runPod('brief', `echo ${word}`)
    uids.push((await cluster.waitFor('pod/brief', 'Succeeded')).metadata.uid)
    await cluster.client.delete('pod/brief')
    await until('the kubelet retains it', async () => (await retained()).includes(uids.at(-1)))
    if (word === 'one') await cluster.kill('kubelet-node-1')
  }
  await cluster.client.delete('pod/forced', { gracePeriodSeconds: 0 })
  await cluster.chaos.heal(fault.id)
  await Promise.all([collected('brief', 2), collected('forced', 2)])
  await cluster.kill('logs-addon')
  await runPod('brief', 'echo three')
  t.same(await collected('brief', 3), ['one', 'two', 'three'])
  t.same(await linesOf('forced'), ['first', 'last'])
  t.match(
    (await cluster.logs.search({ pod: 'brief' })).records,
    uids.map((uid) => ({ uid, labels: { app: 'brief' } })),
  )
})

await t.test("collection pauses for the user's collector, and then catches up across a container restart", async (t) => {
  const labels = { 'app.kubernetes.io/name': 'fluent-bit' }
  const template = { metadata: { labels }, spec: { nodeSelector: { no: 'node' }, containers: [container('main', 'true')] } }
  await cluster.apply({
    apiVersion: 'apps/v1',
    kind: 'DaemonSet',
    metadata: { name: 'own', labels },
    spec: { selector: { matchLabels: labels }, template },
  })
  await event('AddonReplaced')
  await runPod('crash', 'echo run; sleep 1; exit 1', { restartPolicy: 'Always' })
  const { status } = await cluster.waitFor('pod/crash', (pod) => pod.status.containerStatuses?.[0].restartCount >= 1)
  t.same(await linesOf('crash'), [])
  await cluster.client.delete('daemonset/own')
  await collected('crash', 2)
  const { records } = await cluster.logs.search({ pod: 'crash' })
  t.ok(records[0].at < Date.parse(status.containerStatuses[0].lastState.terminated.finishedAt) + 500, 'the earlier run is there')
})

await t.test('lines stay after reset()', async (t) => {
  await cluster.reset()
  t.equal((await linesOf('short')).length, 3)
})
