/** Several jobs: operators with fixed ports, and operators that cannot run isolated or side by side. */

import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readlinkSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import t from 'tap'
import { findTool } from '../../../src/base/machine/host-tools.js'
import { createSystemClock } from '../../../src/base/platform/system-clock.js'
import { Budget } from '../../../src/faults/verdicts/search/budget.js'
import { readMachine } from '../../../src/finders/hunt/drivers/machine.js'
import { openTestbed } from '../../../src/finders/hunt/drivers/testbed.js'
import { resolveSettings } from '../../../src/finders/hunt/options.js'
import { Job } from '../../../src/finders/hunt/search/job.js'
import { jobsFor } from '../../../src/finders/hunt/search/job-count.js'
import { HuntJobs } from '../../../src/finders/hunt/search/jobs.js'
import { Search } from '../../../src/finders/hunt/search/search.js'
import { readWorkload } from '../../../src/finders/hunt/workload.js'
import { hunt, textReport } from '../../../src/library/hunt.js'
import { until } from '../../support/cluster.js'
import { base, interpreter, needsPython, operators, python, widget } from './fixtures.js'

t.setTimeout(900_000)
const canIsolate = findTool('ip') && spawnSync('unshare', [process.getuid?.() === 0 ? '-nm' : '-Urnm', 'true']).status === 0
const needs = { ...needsPython, skip: needsPython.skip || (!canIsolate && 'needs network namespaces and iproute2') }
const needsRoom = { ...needs, skip: needs.skip || (jobsFor(readMachine(), {}) < 3 && 'needs memory for three jobs') }

/** Hunts the Widget operator, which first runs `prelude` and may edit its `source` there. */
async function huntWith(t, prelude, options) {
  const script = `import fcntl, os, socket\nsource = open(${JSON.stringify(python.at(-1))}).read()\n${prelude}\nexec(source)`
  const command = [interpreter, '-S', '-c', script]
  const result = await hunt({ ...base, jobs: undefined, workload: [{ apply: widget }], faults: ['lost-response'], command, ...options })
  t.equal(result.outcome, 'passed', 'the hunt passes', { report: textReport(result) })
  return { jobs: result.jobs, notes: result.notes.filter((note) => /job/i.test(note)).join('\n') }
}

/** A search on a machine whose cores are always idle. */
async function openSearch(t, settings, steps) {
  const [clock, testbeds] = [createSystemClock(), []]
  const workload = await readWorkload(steps, { readManifests: (objects) => objects })
  const jobs = new HuntJobs({
    settings,
    machine: { cores: 1, freeBytes: 1_700 * 2 ** 20, idleShare: () => 1 },
    openTestbed: async (job) => (testbeds[job - 1] = { ...(await openTestbed(settings, clock)), workload }),
    createJob: (testbed, baseline) => new Job(testbed, baseline, undefined),
  })
  t.teardown(() => jobs.close())
  const budget = new Budget(clock, Number.POSITIVE_INFINITY)
  Object.assign(budget, { isOutOfTime: () => settings.budgetMs === 0 })
  t.teardown(() => budget.stop())
  const search = new Search(jobs, { settings, clock, budget, accepted: [], choices: [] })
  return { search, testbeds }
}

async function listen(t) {
  const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1')
  t.teardown(() => server.close())
  await once(server, 'listening')
  return { server, address: `("127.0.0.1", ${server.address().port})` }
}

t.test('chosen jobs have their own ports, and are no more than the points need', { ...needsRoom }, async (t) => {
  const { server, address } = await listen(t)
  server.close()
  const prelude = `metrics = socket.create_server(${address})
assert os.getuid() == ${process.getuid()} and "{job}".isdigit() and os.path.exists("/var/run/secrets/kubernetes.io")`
  t.same(await huntWith(t, prelude, { inCluster: true }), { jobs: 3, notes: '' })
})

t.test('a port that is taken on the machine is free in every job, also in one that opens later', { ...needs }, async (t) => {
  const options = { jobs: 4, faults: ['lost-response', 'crash-after'] }
  t.match(await huntWith(t, `metrics = socket.create_server(${(await listen(t)).address})`, options), { jobs: 4, notes: /port was in use/ })
})

t.test('replicas with one fixed port each get a loopback', { ...needs }, async (t) => {
  const { server, address } = await listen(t)
  server.close()
  const prelude = `metrics = socket.create_server(${address})
import sys; sys.argv.append("none")
source = open(${JSON.stringify(join(operators, '../leader-operator.py'))}).read()`
  t.match(await huntWith(t, prelude, { jobs: 1, replicas: 2, inCluster: true, faults: ['hand-over'] }), { notes: /port was in use/ })
})

t.test('an operator that calls a mock keeps the network, even if it ignores errors', { ...needsRoom }, async (t) => {
  const { address } = await listen(t)
  t.match(await huntWith(t, `socket.socket().connect_ex(${address})`), { jobs: 1, notes: /one job.*machine's loopback/ })
  t.match(await huntWith(t, `socket.create_connection(${address})`, { jobs: 2 }), { jobs: 2, notes: /share the machine's network/ })
})

t.test('a point at which only a fault leads to the mock is tested by job 1', { ...needs }, async (t) => {
  const prelude = `def print(*_, **__):\n  if socket.socket().connect_ex(${(await listen(t)).address}): time.sleep(600)`
  t.match(await huntWith(t, prelude, { jobs: 2 }), { notes: /Job 1 took over/ })
})

const failsWithoutNetwork =
  canIsolate &&
  `def print(*_, **__):
  if os.readlink("/proc/self/ns/net") == "${readlinkSync('/proc/self/ns/net')}": return
  try: socket.gethostbyname("cloud.invalid.")
  finally: time.sleep(600)`

t.test('a point that fails for the lack of a network is repeated by job 1', { ...needs }, async (t) => {
  t.match(await huntWith(t, failsWithoutNetwork, { jobs: 2 }), { jobs: 2, notes: /took over the points/ })
})

t.test('job 1 takes such a point over even after the budget has ended', { ...needs }, async (t) => {
  const script = `import os, socket\n${failsWithoutNetwork}\nexec(open(${JSON.stringify(python.at(-1))}).read())`
  const steps = [{ apply: widget }]
  const settings = resolveSettings({
    ...{ ...base, jobs: 2, workload: steps, faults: ['lost-response'], command: [interpreter, '-S', '-c', script] },
    onProgress: ({ phase }) => phase === 'confirming' && (settings.budgetMs = 0),
  })
  const { points, notes } = await (await openSearch(t, settings, steps)).search.run()
  t.match(notes.join(), /took over the points/)
  t.same(
    points.filter(({ outcome }) => !['passed', 'skipped'].includes(outcome)),
    [],
  )
})

t.test('idle cores test the first change while the runs without faults wait in the second', { ...needs }, async (t) => {
  const marker = (name) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } })
  const steps = [{ apply: widget }, { apply: marker('second') }, { wait: 'configmap/go', for: 'exists', timeout: '5m' }]
  const [progress, saved] = [[], []]
  const stop = new AbortController()
  const settings = resolveSettings({
    ...{ ...base, jobs: undefined, workload: steps, faults: ['crash-after'], command: [...python, 'half-created'], signal: stop.signal },
    onProgress: (one) => progress.push(one),
    onResult: (one) => saved.push(one),
  })
  const { search, testbeds } = await openSearch(t, settings, steps)
  const ended = Promise.allSettled([search.run()])
  await until('a failure is saved with its evidence', () => saved.at(-1)?.points.some(({ evidence }) => evidence), 300_000)
  t.match(saved.at(-1), { outcome: 'inconclusive', points: [{ outcome: 'unconfirmed' }] })
  for (const { cluster } of testbeds.slice(0, 3)) await cluster.apply(marker('go'))
  const found = () => search.result().findings.find(({ symptoms }) => symptoms.includes('ConfigMap default/demo: missing'))
  await until('the bug is found', found, 300_000)
  t.notOk(
    progress.some(({ description }) => description === found().description),
    'its point is not tested again',
  )
  stop.abort()
  await ended
})

t.test('an operator that writes something else when it is isolated keeps the network', { ...needs }, async (t) => {
  const prelude = `if os.readlink("/proc/self/ns/net") != "${readlinkSync('/proc/self/ns/net')}": source = source.replace("Ready", "Offline")`
  t.match(await huntWith(t, prelude, { jobs: 3 }), { jobs: 3, notes: /acts differently.*status.phase/ })
})

t.test('an operator with a lock file gets one job', { ...needsRoom }, async (t) => {
  const lock = `lock = open(${JSON.stringify(join(t.testdir(), 'lock'))}, "w")\nfcntl.flock(lock, fcntl.LOCK_EX`
  t.match(await huntWith(t, `${lock} | fcntl.LOCK_NB)`, { jobs: 2 }), { jobs: 1, notes: /one job.*BlockingIOError/ })
  t.match(await huntWith(t, `${lock})`), { jobs: 1, notes: /one job.*waits until/ })
})

t.test('a machine without namespaces gets one job', { ...needsRoom }, async (t) => {
  const [folder, path] = [t.testdir(), process.env.PATH]
  writeFileSync(join(folder, 'unshare'), '#!/bin/sh\necho not permitted >&2; exit 1', { mode: 0o755 })
  process.env.PATH = `${folder}:${path}`
  t.teardown(() => (process.env.PATH = path))
  t.match(await huntWith(t, ''), { jobs: 1, notes: /one job.*own loopback here \(not permitted\)/ })
})
