/** The diagnostics (logs, pod states and events) that a failed chaos run collects from a live cluster. */
import t from 'tap'
import { createSystemClock } from '../../../src/base/platform/system-clock.js'
import { internals } from '../../../src/cluster/threads/cluster.js'
import { LogExcerpt } from '../../../src/faults/verdicts/diagnostics/log-excerpt.js'
import { DiagnosticsRecorder } from '../../../src/faults/verdicts/diagnostics/recorder.js'
import { reportHtml } from '../../support/chaos-reports.js'
import { startCluster } from '../../support/cluster.js'

t.setTimeout(120_000)

const pod = (name) => ({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec: { containers: [{ name: 'app', image: 'nginx' }] } })

t.test('an excerpt is bounded, joins reads that overlap, and is masked before it is cut', async (t) => {
  const excerpt = new LogExcerpt()
  await excerpt.read(['1 a\n2 ', 'b\n2 b\n'].map((text) => Buffer.from(text)))
  await excerpt.read([Buffer.from('1 a\n2 b\n2 b\n2 b\n3 c')])
  t.strictSame(excerpt.lines(String), ['1 a', '2 b', '2 b', '2 b', '3 c'])
  await excerpt.read([Buffer.from(`${'4 more\n'.repeat(50_000)}5 ${'x'.repeat(1_994)}password${'x'.repeat(1e6)}\n6 end\n`)])
  const text = excerpt.lines((line) => line.replace('password', '<secret>')).join('\n')
  t.ok(text.length < 80_000)
  t.match(text, /^1 a\n.*\(\d+ lines were left out\).*6 end$/s)
  t.notMatch(text, 'pass')
})

t.test('a failure keeps the logs of a deleted pod and of an earlier run, without Secrets', async (t) => {
  const cluster = await startCluster(t, { runtime: 'sim', nodes: 1, replicas: 1 })
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 's' }, stringData: { password: 'hunter2-hunter2' } }
  await cluster.apply([secret, pod('gone'), pod('crashed')])
  for (const name of ['gone', 'crashed']) await cluster.pods.writeLog(name, `<b>${name}</b> uses hunter2-hunter2`)
  const plan = { name: 'p', duration: '1s', stableFor: 0 }
  t.equal((await cluster.chaos.run(plan).result).diagnostics, undefined)

  const probes = [
    { name: 'secret', phases: 'during', abort: true, check: { type: 'object', path: '/api/v1/namespaces/default/secrets/s' } },
  ]
  const run = cluster.chaos.run({ ...plan, duration: '2m', probes })
  for await (const { type } of run) if (type === 'probe') break
  await cluster.pods.crash('crashed', { exitCode: 3 })
  await cluster.delete(pod('gone'))
  await cluster.delete(secret)
  const result = await run.result
  const { logs, pods, events, gaps } = result.diagnostics
  t.strictSame(gaps, [])
  t.strictSame(logs.flatMap(({ lines }) => lines.flatMap((line) => /<b>.*/.exec(line)?.[0] ?? [])).sort(), [
    '<b>crashed</b> uses <secret>',
    '<b>gone</b> uses <secret>',
  ])
  t.match(pods, [/crashed: Running.*last exit code 3/, /gone \(deleted\)/])
  t.match(events.join('\n'), 'Killing Pod default/gone')
  const html = reportHtml(result)
  t.match(html, /<h2>Timeline.*<a href="#log-2"><rect.*<pre id="log-2">/s)
  t.notMatch(html + JSON.stringify(result), 'hunter2')
  t.notMatch(html, '<b>gone')
})

t.test('logs are collected despite API and message faults, and collecting them does not count as a hit of those faults', async (t) => {
  const cluster = await startCluster(t, { runtime: 'sim', nodes: 1, replicas: 1 })
  const steps = [{ fault: { type: 'api-error', code: 500, requests: { subresource: 'log' } } }]
  const check = { type: 'object', path: '/api/v1/namespaces/default/pods/flag' }
  await cluster.apply(pod('flag'))
  await cluster.waitFor('pod/flag', 'Ready')
  const run = cluster.chaos.run({
    name: 'p',
    duration: '2m',
    stableFor: 0,
    steps,
    probes: [{ name: 'flag', phases: 'during', abort: true, check }],
  })
  for await (const { type } of run) if (type === 'injected') break
  const { host } = internals.get(cluster)
  await host.fault('kubelet-node-1', { id: 'all', layer: 'message', type: 'clog', peers: ['*recorder'] })
  for (const line of ['first life', 'second life']) {
    await cluster.apply(pod('same'))
    await cluster.pods.writeLog('same', line)
    await cluster.delete(pod('same'))
  }
  await cluster.delete(pod('flag'))
  const result = await run.result
  t.strictSame([result.steps[0].hits, await host.heal('kubelet-node-1', 'all')], [0, 0])
  t.strictSame(
    result.diagnostics.logs.flatMap(
      ({ lines }) =>
        lines
          .join()
          .match(/\w+ life/g)
          ?.join() ?? [],
    ),
    ['first life', 'second life'],
  )
})

const withoutObjects = async () => ({ status: 200, headers: {}, body: Buffer.from('{"items":[],"metadata":{}}') })

t.test('a broken log read resumes at the next change of its pod, or else is listed as a gap', async (t) => {
  const broken = new Set()
  async function* read(_node, { pod }) {
    yield Buffer.from('1 early\n')
    if (!broken.has(pod) && broken.add(pod)) throw new Error('the kubelet crashed')
    yield Buffer.from('2 late\n')
  }
  const recorder = new DiagnosticsRecorder({
    transport: { request: withoutObjects },
    clock: createSystemClock(),
    localLogs: { has: () => true, read },
  })
  const status = { containerStatuses: [{ name: 'c', state: { running: {} } }] }
  for (const name of ['resumed', 'lost', 'resumed']) {
    recorder.observe({ ...pod(name), metadata: { namespace: 'n', name, uid: name }, status })
    await new Promise(setImmediate)
  }
  const { logs, gaps } = await recorder.collect()
  t.strictSame(
    logs.map(({ lines }) => lines),
    [['1 early', '2 late'], ['1 early']],
  )
  t.strictSame(gaps, ['Cannot read a log of n/lost to its end: the kubelet crashed'])
})

t.test('with more logs than the limit allows, the log of the latest crashed pod is kept', async (t) => {
  const transport = {
    request: withoutObjects,
    open: async () => ({ status: 200, chunks: [Buffer.from('1 line')] }),
  }
  const recorder = new DiagnosticsRecorder({
    transport,
    clock: createSystemClock(),
    localLogs: { has: () => false },
    followsThroughApi: true,
  })
  for (let n = 0; n < 120; n++) {
    const containerStatuses = [{ name: 'c', restartCount: Number(n >= 50), state: { running: {} } }]
    const status = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }], containerStatuses }
    recorder.observe({ apiVersion: 'v1', kind: 'Pod', metadata: { namespace: 'n', name: `p${n}`, uid: `${n}` }, status })
  }
  const { logs, gaps } = await recorder.collect()
  t.strictSame([logs.length, logs.at(-1).pod], [64, 'n/p119'])
  t.match(gaps, [/left out/])
  transport.request = () => Promise.reject(new Error('down'))
  t.strictSame((await recorder.collect()).logs, [], 'no log is kept if the Secrets cannot be read for masking')
})
