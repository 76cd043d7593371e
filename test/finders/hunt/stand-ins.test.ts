/** An operator reaches stand-ins by address and name. */
import { once } from 'node:events'
import { createServer } from 'node:net'
import t from 'tap'
import { SecretValues } from '../../../src/faults/verdicts/secrets.js'
import { applicationAdvice } from '../../../src/finders/hunt/connection-errors.js'
import { hunt } from '../../../src/library/hunt.js'
import { application, pidServer, pod } from '../../cluster/threads/stand-in-fixtures.js'
import { base, interpreter, needsPython, python, widget } from './fixtures.js'
import { dial, needsNamespaces, openScripted } from './testbed-fixture.js'

t.setTimeout(600_000)
const standIns = [
  { name: 'db', ports: [8080], command: pidServer, fresh: false },
  { name: 'hello', ports: [7], reply: 'hi' },
  { name: 'idle', exec: '*', reply: '' },
]

t.test('running pods answer in every job, from one server', { ...needsNamespaces }, async (t) => {
  const [options, secrets] = [{ cluster: { standIns }, manifests: application }, new SecretValues()]
  const [first, second] = await Promise.all([true, false].map((inCluster) => openScripted(t, { ...options, inCluster }, secrets)))
  const { cluster, network, run } = first
  const { podIP } = (await cluster.waitFor('pod/db-0', 'Ready')).status
  const { clusterIP } = (await cluster.client.get('service/db')).spec
  const [pid] = await second.run(dial('db', 80))
  t.match(pid, /^\d+$/)
  await second.cluster.stop()
  t.equal(await network.isolate(), undefined)
  network.share()
  const ways = [
    ...[clusterIP, 'db.default', 'db.default.svc.cluster.local'].map((host) => dial(host, 80)),
    ...[podIP, 'db-0.peers'].map((host) => dial(host, 8080)),
  ]
  t.same(await run(`(net.createServer().listen(8080), [${ways}])`), [ways.map(() => pid)], 'the operator can listen on the same port')
  t.same(await run(`[${dial(podIP, 7)}, ${dial(podIP, 9)}, ${dial(clusterIP, 8080)}]`), [['hi', 'ECONNREFUSED', 'ECONNREFUSED']])
  const done = pod('done', { 'troupe.dev/run-seconds': '0' })
  await cluster.apply({ ...done, spec: { ...done.spec, restartPolicy: 'Never' } })
  const { status } = await cluster.waitFor('pod/done', 'Succeeded')
  await cluster.delete(application[0])
  t.same(await run(`[${dial(status.podIP, 8080)}, ${ways}]`), [[...Array(5).fill('ECONNREFUSED'), 'ENOTFOUND']])
  t.same(network.describeStandIns(), ['Stand-ins: db, hello, idle (never used).'])
})

t.test(
  'a server that dies after a fault ends the hunt',
  { ...needsNamespaces, skip: needsNamespaces.skip || needsPython.skip },
  async (t) => {
    // The Widget operator prints only after an error.
    const script = `import os, socket
def print(*_, **__): os.kill(int(socket.create_connection(("db", 80)).recv(9)), 9)
exec(open(${JSON.stringify(python.at(-1))}).read())`
    const options = { ...base, command: [interpreter, '-S', '-c', script], workload: [{ apply: widget }], faults: ['lost-response'] }
    await t.rejects(hunt({ ...options, jobs: 2, cluster: { standIns }, setup: (cluster) => cluster.apply(application) }), {
      code: 'StandInFailed',
      message: /"db"/,
    })
  },
)

t.test(
  'a replay has a fresh server in each run, and reaches a mock on this machine',
  { ...needsNamespaces, skip: needsNamespaces.skip || needsPython.skip },
  async (t) => {
    const pids = []
    const mock = createServer((socket) => socket.on('error', () => {}).once('data', (pid) => socket.end(String(pids.push(Number(pid))))))
    await once(mock.listen(0, '127.0.0.1').unref(), 'listening')
    const script = `import socket
mock = socket.create_connection(("db-0.peers", 7))
mock.send(socket.create_connection(("db", 80)).recv(9))
mock.recv(9)
exec(open(${JSON.stringify(python.at(-1))}).read())`
    const { outcome, notes } = await hunt({
      ...base,
      command: [interpreter, '-S', '-c', script],
      workload: [{ apply: widget }],
      plan: { kind: 'HuntPlan', point: { fault: 'restart', change: 1 } },
      cluster: {
        standIns: [
          { name: 'db', ports: [8080], command: pidServer },
          { name: 'mock', ports: [7], hostPort: mock.address().port },
        ],
      },
      setup: (cluster) => cluster.apply(application),
    })
    t.same([outcome, notes.includes('Stand-ins: db, mock.')], ['passed', true])
    t.same(
      pids.map((pid) => pids.indexOf(pid)),
      [0, 1, 2, 3, 3],
      'only the restarted operator finds the same server',
    )
  },
)

t.test('an exec without a stand-in is named, with its secrets masked', async (t) => {
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'db' }, stringData: { password: 'open-sesame' } }
  const exec = `new Promise((resolve) => {
    const { clusters: [{ cluster }], users: [{ user }] } = JSON.parse(fs.readFileSync(process.env.KUBECONFIG))
    const headers = { authorization: 'Bearer ' + user.token, connection: 'Upgrade', upgrade: 'SPDY/3.1', 'x-stream-protocol-version': 'v4.channel.k8s.io' }
    const url = cluster.server + '/api/v1/namespaces/default/pods/db-0/exec?stdout=1&command=login&command=open-sesame'
    https.get(url, { headers, ca: atob(cluster['certificate-authority-data']) }, () => resolve()).on('upgrade', () => resolve())
  })`
  async function adviceWith(cluster) {
    const testbed = await openScripted(t, { cluster, manifests: [...application, secret] })
    await testbed.run(exec)
    return applicationAdvice.map((adviceFor) => adviceFor(testbed)).join('')
  }
  t.match(await adviceWith({}), /^The operator ran "login (?!open-sesame).*--stand-ins/)
  t.equal(await adviceWith({ standIns: standIns.slice(-1) }), '')
})

t.test('an operator in pods is refused', async (t) => {
  await t.rejects(hunt({ chart: 'c', workload: [{ apply: widget }], cluster: { standIns } }), { message: /standIns cannot be used/ })
})
