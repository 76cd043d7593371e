/** An advanced clock survives a restart, a kill and a restore, and a start reports a clock that has gone back. */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import t from 'tap'
import { internals } from '../../../src/cluster/threads/cluster.js'
import { warnOfFutureObjects } from '../../../src/cluster/threads/handle/clock-check.js'
import { clockKey, offsetInStore, raiseOffset } from '../../../src/cluster/threads/store/clock-record.js'
import { startCluster } from '../../support/cluster.js'
import { configMap } from '../../support/manifests.js'

t.setTimeout(300_000)
const dayMs = 86_400_000
const options = { nodes: 1, replicas: 1, runtime: 'sim' }
const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'c', image: 'busybox', command: ['true'] }] } }
const spec = { schedule: '* * * * *', jobTemplate: { spec: { template } } }
const tick = { apiVersion: 'batch/v1', kind: 'CronJob', metadata: { name: 'tick' }, spec }

const daysAhead = (time) => Math.round((new Date(time).getTime() - Date.now()) / dayMs)
const lastRun = async ({ client }) => (await client.get('cronjob/tick')).status.lastScheduleTime
const replicaOf = (cluster) => internals.get(cluster).context.actor('store-1')

async function start(t, dataDir) {
  const warnings = []
  const onLog = ({ level, message }) => level === 'warn' && /has gone back/.test(message) && warnings.push(message)
  return { cluster: await startCluster(t, { ...options, dataDir, onLog }), warnings }
}

/** Removes the clock's advance from state.json. */
async function forgetInState(dataDir) {
  const file = join(dataDir, 'state.json')
  await writeFile(file, JSON.stringify({ ...JSON.parse(await readFile(file, 'utf8')), clockOffsetMs: undefined }))
}

/** Starts a cluster on the data directory, checks that it works and that its clock is `days` ahead, and returns it. */
async function expectToGoOn(t, dataDir, days) {
  const { cluster, warnings } = await start(t, dataDir)
  t.equal(daysAhead(cluster.clock.now()), days)
  t.equal(daysAhead((await cluster.client.create(configMap(`at-${Date.now()}`))).metadata.creationTimestamp), days)
  const before = await lastRun(cluster)
  await cluster.clock.advance('10m')
  t.ok((await lastRun(cluster)) > before, 'the CronJob runs')
  t.match((await cluster.client.get('node/node-1')).status.conditions.at(-1), { type: 'Ready', status: 'True' })
  t.strictSame(warnings, [])
  return cluster
}

t.test('the advance survives a kill, a restart, a restore and the removal of its record from state.json', async (t) => {
  const folder = t.testdir()
  const [dataDir, restored, snapshot] = ['data', 'restored', 'snapshot'].map((name) => join(folder, name))
  const program = `
    const { createCluster } = await import(${JSON.stringify(new URL('../../../src/library/index.js', import.meta.url))})
    const cluster = await createCluster(${JSON.stringify({ ...options, dataDir, manifests: [tick] })})
    await cluster.clock.advance('30d')
    process.kill(process.pid, 'SIGKILL')`
  await writeFile(join(folder, 'killed.mjs'), program)
  await once(spawn(process.execPath, [join(folder, 'killed.mjs')], { stdio: 'inherit' }), 'exit')

  const first = await expectToGoOn(t, dataDir, 30)
  await first.clock.advance('5d')
  await t.rejects(first.clock.advance('970d'), { code: 'InvalidOption', message: /at most 1000 days/ })
  await writeFile(snapshot, first.store.snapshot())
  await first.stop()

  const cli = fileURLToPath(new URL('../../../src/cli/main.js', import.meta.url))
  await promisify(execFile)(process.execPath, [cli, 'store', 'snapshot', 'restore', snapshot, '--data-dir', restored, '--replicas', '1'])
  await (await expectToGoOn(t, restored, 35)).stop()

  await forgetInState(dataDir)
  await (await expectToGoOn(t, dataDir, 35)).stop()
})

for (const [name, objects] of [
  ['a CronJob', [tick]],
  ['nothing but heartbeats', []],
])
  t.test(`after an unrecorded advance, a start on data with ${name} warns, and the suggested command corrects the clock`, async (t) => {
    const dataDir = t.testdir()
    const { cluster: old } = await start(t, dataDir)
    await old.apply(objects)
    await old.clock.advance('30d')
    await replicaOf(old).call('txn', { compare: [], success: [{ type: 'delete', key: clockKey }], failure: [] })
    await old.stop()
    await forgetInState(dataDir)

    const { cluster, warnings } = await start(t, dataDir)
    t.equal(warnings.length, 1)
    await cluster.clock.advance(/troupe clock advance (\w+)/.exec(warnings[0])[1])
    t.equal(daysAhead(cluster.clock.now()), 30)
    await cluster.apply([tick, { ...configMap('plan'), data: { time: '2999-01-01T00:00:00Z' } }])
    await cluster.clock.advance('2m')
    await cluster.stop()
    await (await expectToGoOn(t, dataDir, 30)).stop()
  })

t.test('a time from the future is found at the end of a large object', async (t) => {
  const warnings = []
  const context = { clock: { now: () => Date.parse('2030-01-01T00:00:00Z') }, log: { warn: (message) => warnings.push(message) } }
  const metadata = { name: 'tick', creationTimestamp: '2029-01-01T00:00:00Z', annotations: { large: 'x'.repeat(200_000) } }
  const key = '/registry/cronjobs/default/tick'
  for (const lastScheduleTime of ['2029-06-01T00:00:00Z', '2031-01-01T00:00:00Z']) {
    const value = Buffer.from(JSON.stringify({ ...tick, metadata, status: { lastScheduleTime } }))
    await warnOfFutureObjects({ context, time: { offsetMs: 0 }, settings: { replicas: 0 } }, new Map([[key, { key, value }]]))
  }
  t.equal(warnings.length, 1)
  t.match(warnings[0], 'CronJob tick was written at 2031-01-01')
})

t.test('an advance works while the store is paused, and a late write of a smaller offset does not undo it', async (t) => {
  const cluster = await startCluster(t, { ...options, nodes: 0 })
  const { id } = await cluster.chaos.inject({ type: 'pause', actors: ['store-1'] })
  await cluster.clock.advance('2d')
  t.equal(daysAhead(cluster.clock.now()), 2)
  await cluster.chaos.heal(id)
  await replicaOf(cluster).call('txn', raiseOffset(9_000))
  const { items } = await replicaOf(cluster).call('range', { key: clockKey })
  t.equal(offsetInStore(items[0].value), 2 * dayMs)
})
