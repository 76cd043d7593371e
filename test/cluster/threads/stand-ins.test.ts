/** The standIns option of createCluster(). */
import { connect } from 'node:net'
import t from 'tap'
import { internals } from '../../../src/cluster/threads/cluster.js'
import { createCluster } from '../../../src/library/index.js'
import { application, pidServer, pod } from './stand-in-fixtures.js'

t.setTimeout(300_000)
const needs = { skip: process.platform === 'win32' && 'commands need process groups', timeout: 200_000 }
const start = (standIns, options = {}) => createCluster({ runtime: 'sim', nodes: 1, replicas: 1, standIns, ...options })

t.test('bad stand-ins are refused', { ...needs }, async (t) => {
  const one = { name: 'a', ports: [1] }
  const fixed = { ...one, reply: '' }
  for (const [list, message] of [
    [[one], /standIns\[0\] needs exactly one of/],
    [[fixed, fixed], /repeats the name/],
    [[{ ...fixed, port: 1 }], /unknown field "port"/],
    [[{ ...fixed, ports: [0] }], /ports\[0\]/],
    [[{ ...fixed, fresh: true }], /fresh, which needs/],
    [[{ ...fixed, exec: '*' }], /either ports or exec/],
    [[{ ...one, command: ['true'] }], /needs \{port\}/],
    [[{ name: 'a', exec: '*', command: ['echo', '{port:b}'] }], /\{port:b\}/],
  ])
    await t.rejects(start(list), { code: 'InvalidOption', message })
  await t.rejects(start([fixed], { runtime: 'process' }), { message: /needs the runtime sim/ })
  await t.rejects(start(`${t.testdir({ 'a.yaml': 'name: a' })}/a.yaml`), { code: 'FileUnusable', message: /a.yaml.*list/ })
  await t.rejects(start([{ ...one, command: ['no-such-program', '{port}'] }]), { code: 'StandInFailed', message: /"a".*no-such-program/s })
  await t.rejects(start([{ ...one, command: ['sleep', '{port}'], startSeconds: 1 }]), { code: 'StandInFailed', message: /did not listen/ })
})

t.test('exec, port-forward and the proxies reach stand-ins', { ...needs }, async (t) => {
  const standIns = [
    { name: 'api', pod: 'db-*', image: 'db:1', ports: [8080], http: [{ path: '/state', body: { up: true } }] },
    { name: 'kept', ports: [1], command: pidServer, fresh: false },
    { name: 'fresh', ports: [2], command: pidServer },
    { name: 'fixed', pod: 'db-*', exec: 'ctl *', reply: 'out', stderr: 'err', exitCode: 3 },
    { name: 'script', exec: 'run *', command: ['sh', '-c', 'echo $POD_NAME $1 $(cat) {port:kept}; exit 4'] },
    { name: 'broken', exec: 'broken', command: ['no-such-program'] },
  ]
  const cluster = await start(standIns, { manifests: [...application, pod('other')] })
  t.teardown(() => cluster.stop())
  const { client } = cluster
  for (const name of ['db-0', 'other']) await cluster.waitFor(`pod/${name}`, 'Ready')
  t.has(await client.exec('pod/db-0', ['ctl', 'status']), { stdout: 'out', stderr: 'err', exitCode: 3 })
  await t.rejects(client.exec('pod/other', ['ctl', 'status']), /no stand-in matches/)
  t.match(await client.exec('pod/db-0', ['run', 'it'], { stdin: 'input' }), { stdout: /^db-0 it input \d+\n$/, exitCode: 4 })
  const get = (path: string) => internals.get(cluster).transport.request({ method: 'GET', path: `/api/v1/namespaces/default/${path}` })
  for (const target of ['pods/db-0:8080', 'services/db:80'])
    t.equal(Buffer.from((await get(`${target}/proxy/state?a=b`)).body).toString(), '{"up":true}')
  t.equal((await get('pods/db-0:8080/proxy/else')).status, 404)
  t.match(Buffer.from((await get('pods/other:8080/proxy/state')).body).toString(), /no stand-in matches/)
  const pidAt = async (port: number) => Number(await connect((await client.portForward('pod/db-0', port)).port, '127.0.0.1').toArray())
  const [kept, fresh] = [await pidAt(1), await pidAt(2)]
  await cluster.reset()
  await cluster.waitFor('pod/db-0', 'Ready')
  t.equal(await pidAt(1), kept)
  t.notOk([0, fresh].includes(await pidAt(2)), 'a reset restarts a fresh server')
  await client.exec('pod/db-0', ['broken'])
  t.match((await cluster.status()).problems, [{ actor: 'stand-ins', message: /"broken"/ }])
  await t.rejects(cluster.reset(), { code: 'StandInFailed' })
  await cluster.stop()
  t.throws(() => process.kill(kept, 0), { code: 'ESRCH' })
})
