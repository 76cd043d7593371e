/** The operator as an external actor, and operators that cannot be tested. */
import { execFileSync } from 'node:child_process'
import t from 'tap'
import { hunt, textReport } from '../../../src/library/hunt.js'
import { until } from '../../support/cluster.js'
import { base, needsPython, python, widget, widgetFaults } from './fixtures.js'

t.setTimeout(1_200_000)
const small = { ...base, command: python, workload: [{ apply: widget }] }
const elsewhere = [{ apply: widget, namespace: 'kube-public' }]
const unprivileged = { serviceAccount: 'default', timeoutMs: 5_000 }
const busy = ['sh', '-c', '"$@" & while :; do :; done', 'sh', ...python]

for (const [title, options, code, message] of [
  ['does not exist', { command: ['./no-such-operator'] }, 'OperatorFailed', /could not be run.*ENOENT/],
  ['exits', { command: ['sh', '-c', 'echo bad flag; exit 3'] }, 'OperatorFailed', /exited with code 3.*bad flag/s],
  ['is numbered', { command: ['sh', '-c', 'echo is {job} {replica}; exit 3'], jobs: undefined }, 'OperatorFailed', /is 1 1/],
  ['never connects', { command: ['sleep', '600'], timeoutMs: 300 }, 'OperatorFailed', /no API request/],
  ['never writes', { workload: elsewhere }, 'NoWrites', /changed no object/],
  ['never settles', { command: [...python, 'hot-loop'], timeoutMs: 8_000 }, 'NotSettled', /Widget:status.seen/],
  ['lacks permissions', unprivileged, 'NoWrites', /Forbidden requests: list widgets/],
  [
    'lacks permissions and is never idle',
    { ...unprivileged, command: busy },
    'NoWrites',
    /Forbidden requests: list widgets.*listing again/s,
  ],
])
  t.test(`an operator that ${title} is an error`, { ...needsPython }, (t) => t.rejects(hunt({ ...small, ...options }), { code, message }))

t.test('a hunt that runs out of time does not pass', { ...needsPython }, async (t) => {
  const result = await hunt({ ...small, faults: widgetFaults, budgetMs: 1 })
  t.match(textReport(result), / 11 of 11 points untested.*inconclusive/s)
})

t.test('a pod that completes only in the longer run is no finding', { ...needsPython }, async (t) => {
  const containers = [{ name: 'main', image: 'busybox', command: ['sleep', '5'] }]
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'slow' }, spec: { restartPolicy: 'Never', containers } }
  const plan = { name: 'long', duration: '8s', steps: [{ fault: { type: 'pause', actors: ['operator'] }, for: '1s' }] }
  const result = await hunt({ ...small, workload: [{ apply: [widget, pod] }], plan })
  t.equal(result.outcome, 'passed', textReport(result))
  t.ok(result.varying.includes('Pod default/slow: status.containerStatuses.0.ready'))
})

t.test('the operator can be listed, paused, killed and traced, and an abort ends it', { ...needsPython }, async (t) => {
  const stop = new AbortController()
  t.teardown(() => stop.abort())
  let cluster = null
  const setup = (started) => (cluster = started)
  const hunting = hunt({ ...small, workload: [{ wait: 'widget/never', for: 'exists' }], signal: stop.signal, setup }).catch(
    (error) => error,
  )
  const operator = async () => (await cluster?.actors())?.find(({ name }) => name === 'operator')
  const pidOf = async () => (await operator())?.details?.pid
  const pid = await until('the operator runs', pidOf)
  const { incarnation } = await operator()
  const isStopped = () => execFileSync('ps', ['-o', 'stat=', '-p', pid]).includes('T')
  const { id } = await cluster.chaos.inject({ type: 'pause', actors: ['operator'] })
  await until('the process is stopped', isStopped)
  await cluster.chaos.heal(id)
  await until('the process continues', () => !isStopped())

  const trace = cluster.trace({ signal: stop.signal })
  await cluster.kill('operator')
  // The first process can still be sending its start-up requests.
  for await (const { actor, incarnation: sender, peer, method } of trace)
    if (actor === 'operator' && sender > incarnation && peer === 'apiserver' && method === 'open') break
  const next = await until('its pid is reported', pidOf)
  t.ok(next > 0 && next !== pid, 'a new process sends requests')
  stop.abort()
  t.equal((await hunting).code, 'Aborted')
  for (const one of [pid, next]) t.throws(() => process.kill(one, 0), { code: 'ESRCH' })
})
