/** The plans of a search, and `troupe chaos search` as typed, on simulated pods. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { parsePlan } from '../../../src/faults/plan/parse-plan.js'
import { deploy, separateClients } from '../../../src/finders/chaos/deploy.js'
import { startCluster } from '../../support/cluster.js'
import { docExamples } from '../../support/doc-examples.js'

const timeout = 600_000
t.setTimeout(timeout)

const podSpec = { containers: [{ name: 'main', image: 'nginx' }] }
function workload(kind, name, spec = {}) {
  const labels = { app: name }
  const template = { metadata: { labels }, spec: podSpec }
  return { apiVersion: 'apps/v1', kind, metadata: { name }, spec: { selector: { matchLabels: labels }, template, ...spec } }
}
const pod = (namespace, name, nodeName) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { namespace, name },
  spec: { ...podSpec, nodeName },
})
const claim = (name) => ({ metadata: { name }, spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } } })

t.test('the plans spare the client and other namespaces, and follow the seed', { timeout }, async (t) => {
  const cluster = await startCluster(t, { runtime: 'sim', nodes: 3, replicas: 1 })
  const [db] = await cluster.apply(workload('StatefulSet', 'db', { replicas: 3 }))
  await cluster.waitFor(db, ({ status }) => status.readyReplicas === 3, { timeoutMs: 120_000 })
  for (const one of await cluster.apply([pod('default', 'client', 'node-1'), pod('kube-public', 'other', 'node-2')]))
    await cluster.waitFor(one, 'Ready')
  const clients = [{ name: 'c', model: 'set', command: 'c', pod: 'client' }]
  const plans = (seed, scope?) => cluster.chaos.searchPlans({ name: 'p', duration: '5s', seed, clients }, scope)
  const stepsOf = ({ candidates }) => candidates.flatMap(({ plan }) => plan.steps)
  const found = await plans(1)
  t.match(found.candidates, [{ title: 'crash all of StatefulSet db', required: true }, { required: false }, { title: 'and meanwhile' }])
  t.match(JSON.stringify(stepsOf(found)), 'node-3')
  t.notMatch(JSON.stringify(stepsOf(found)), /client|other|node-[12]|pod-split|pod-file/)
  for (const line of [/pod-split.*needs the oci/, /power-loss: it needs/, /node-1.*runs a client/, /node-2.*outside the search/])
    t.match(found.skipped.join('\n'), line)
  t.same(await plans(1), found)
  t.notSame(stepsOf(await plans(2)), stepsOf(found))
  const operations = stepsOf(await plans(1, { faults: ['operations'] }))
  t.same(operations.map(({ fault }) => fault.type).sort(), ['drain', 'rolling-restart', 'scale'])
  await t.rejects(plans(1, { faults: ['typo'] }), /"typo": choose from default/)
  await t.rejects(plans(1, { namespaces: ['absent'] }), /no running workload/)

  for (const one of await cluster.apply([workload('StatefulSet', 'log'), workload('Deployment', 'web')]))
    await cluster.waitFor(one, ({ status }) => status.readyReplicas, { timeoutMs: 120_000 })
  const strong = stepsOf({ candidates: (await plans(1)).candidates.filter(({ required }) => required) })
  const targets = strong.map(({ fault }) => /db|log|web/.exec(JSON.stringify(fault.selector))[0])
  t.same(targets.sort(), ['db', 'log'], 'a pass needs the strong faults on every workload with data')

  const missing = async (scope?) => [...new Set((await plans(1, scope)).missing.map(({ fault }) => fault))].sort()
  t.strictSame(await missing(), ['pod-split'], 'without a claim, a power loss does not apply')
  const [disk] = await cluster.apply(workload('StatefulSet', 'disk', { volumeClaimTemplates: [claim('data')] }))
  await cluster.waitFor(disk, ({ status }) => status.readyReplicas, { timeoutMs: 120_000 })
  t.strictSame(await missing(), ['pod-split', 'power-loss'])
  t.strictSame(await missing({ faults: ['no-power-loss', 'no-pod-split'] }), [])
  t.strictSame(await missing({ faults: ['scale', 'pod-pause'] }), ['pod-pause'])
  t.match((await plans(1, { faults: ['default', 'scale'] })).candidates[1], { title: /^scale/, required: true })
  await t.rejects(plans(1, { faults: ['scale', 'no-operations'] }), /also left out/)
  await cluster.apply({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'db' },
    spec: { selector: { app: 'db' }, ports: [{ port: 1 }] },
  })
  clients[0].pod = 'db-0'
  t.ok((await missing()).includes('container-kill'), 'a database that runs the client cannot be crashed')
  await cluster.apply(
    workload('Deployment', 'stuck', {
      template: { metadata: { labels: { app: 'stuck' } }, spec: { ...podSpec, nodeSelector: { no: 'node' } } },
    }),
  )
  t.match(JSON.stringify((await plans(1)).missing), 'a running pod of Deployment stuck')
})

t.test('an installation separates the clients, and waits for the pods of an operator', { timeout }, async (t) => {
  const cluster = await startCluster(t, { runtime: 'sim', nodes: 1, replicas: 1 })
  const limits = { timeoutMs: 120_000 }
  const clients = ['client', 'server'].map((name) => ({ name, model: 'set', command: 'c', pod: name }))
  const objects = ['client', 'server', 'other'].map((name) => structuredClone(pod('default', name, undefined)))
  objects[1].spec.containers[0].ports = [{ containerPort: 80 }]
  await separateClients(cluster, objects, parsePlan({ name: 'p', duration: 1, clients }), limits)
  await cluster.apply(`
    apiVersion: apiextensions.k8s.io/v1
    kind: CustomResourceDefinition
    metadata: {name: databases.example.com}
    spec:
      group: example.com
      scope: Namespaced
      names: {kind: Database, plural: databases}
      versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]`)
  const operator = cluster.waitFor('pod/other', 'Ready', limits).then(() => cluster.apply(pod('default', 'member', undefined)))
  await deploy(cluster, [...objects, { apiVersion: 'example.com/v1', kind: 'Database', metadata: { name: 'db' } }], limits)
  const running = await cluster.client.list('pods', { fieldSelector: 'status.phase=Running' })
  const placed = Object.fromEntries(running.map(({ metadata, spec }) => [metadata.name, spec.nodeName]))
  t.same(placed, { client: 'clients', server: 'node-1', other: 'node-1', member: 'node-1' })
  await operator
})

t.test('the command', { timeout }, async (t) => {
  const { up, sh, dir } = docExamples(t, 'docs/guides/chaos.md')
  const write = (name, value) => writeFileSync(join(dir, name), JSON.stringify(value))
  const search = 'troupe chaos search plan.json --budget 1s --faults rolling-restart'
  const plan = { name: 'p', duration: '1s', stableFor: 0 }

  await t.test('confirms a failure, and prints a command that replays it', { timeout }, async (t) => {
    const check = { type: 'object', path: '/apis/apps/v1/namespaces/default/deployments/web', field: 'metadata.generation', equals: 1 }
    write('plan.json', { ...plan, probes: [{ name: 'untouched', phases: 'during', abort: true, check }] })
    write('web.json', workload('Deployment', 'web'))
    const { stdout, stderr } = await sh(`${search} --runtime sim --nodes 1 --manifests web.json --json`, 6)
    const result = JSON.parse(stdout)
    t.match(result, { outcome: 'failed', search: { tries: [{ outcome: 'failed', repeated: true }] }, shrunk: { stopped: /time budget/ } })
    t.match(stderr, /Try 1: restart Deployment web.*Confirming/s)
    await sh(result.shrunk.replay, 6)
  })

  await t.test('deletes only the data that it is asked to', { timeout }, async (t) => {
    write('plan.json', plan)
    write('db.json', workload('StatefulSet', 'db', { volumeClaimTemplates: [claim('data')] }))
    write('other.json', { apiVersion: 'v1', kind: 'PersistentVolumeClaim', ...claim('data-db-backup-0') })
    write('install.json', { ...plan, steps: ['db.json', 'other.json'].map((manifests) => ({ fault: { type: 'apply', manifests } })) })
    await up('troupe up --runtime sim --nodes 1 --replicas 1')
    await sh('troupe chaos run install.json')
    const claims = async () => (await sh("kubectl get pvc -o 'jsonpath={.items[*].metadata.uid}'")).stdout.split(' ')
    const before = await claims()
    const partial = await sh(`${search},pod-kill --name troupe --junit junit.xml`, 7)
    t.match(partial.stdout, /^Inconclusive: no result for a strong fault.*^Checked: /ms)
    t.match(readFileSync(join(dir, 'junit.xml'), 'utf8'), /errors="1"/)
    await sh(`${search} --name troupe --delete-data --manifests db.json --dry-run`, 2)
    t.same(await claims(), before)
    await sh(`${search} --name troupe --delete-data --manifests db.json`)
    t.same(
      (await claims()).map((uid) => before.includes(uid)),
      [false, true],
    )
  })

  for (const [flags, message] of [
    ['--budget 0', '--budget must be greater than 0'],
    ['--name troupe --jobs 2', '--jobs above 1 needs temporary clusters'],
    ['--name troupe --delete-data', '--delete-data needs --manifests'],
    ['--name troupe --manifests db.json', '--manifests and --start-timeout need --delete-data'],
    ['--delete-data --manifests db.json', '--delete-data needs --name'],
    ['--power-loss', '--power-loss '],
  ])
    t.match((await sh(`troupe chaos search plan.json ${flags}`, 2)).stderr, `Cannot search: ${message}`, flags)
})
