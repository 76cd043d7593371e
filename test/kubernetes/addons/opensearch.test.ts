/** Export to a real OpenSearch. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { createSink } from '../../../src/kubernetes/addons/logs/drivers/search-engine.js'
import { startCluster, until } from '../../support/cluster.js'

const home = process.env['OPENSEARCH_HOME']
const skip =
  !home &&
  'OpenSearch is missing: micromamba create -p DIR -c conda-forge opensearch=2.19 openjdk=21, and set OPENSEARCH_HOME=DIR/libexec/opensearch'

async function startOpenSearch(t) {
  const directory = mkdtempSync(join(tmpdir(), 'troupe-opensearch-'))
  chmodSync(directory, 0o777)
  for (const name of ['config', 'logs']) {
    mkdirSync(join(directory, name))
    chmodSync(join(directory, name), 0o777)
  }
  mkdirSync(join(home, 'plugins'), { recursive: true })
  cpSync(join(home, 'config/log4j2.properties'), join(directory, 'config/log4j2.properties'))
  chmodSync(join(directory, 'config/log4j2.properties'), 0o644)
  writeFileSync(
    join(directory, 'config/jvm.options'),
    '-Xmx256m\n-XX:TieredStopAtLevel=1\n-XX:+UseSerialGC\n18-:-Djava.security.manager=allow\n',
  )
  const settings = {
    'discovery.type': 'single-node',
    'network.host': '127.0.0.1',
    'http.port': 0,
    'transport.port': 0,
    'node.portsfile': true,
    'path.data': join(directory, 'data'),
    'path.logs': join(directory, 'logs'),
    'cluster.routing.allocation.disk.threshold_enabled': false,
  }
  writeFileSync(join(directory, 'config/opensearch.yml'), JSON.stringify(settings))
  const child = spawn(join(home, 'bin/opensearch'), {
    cwd: directory,
    env: {
      OPENSEARCH_JAVA_HOME: join(home, '../../lib/jvm'),
      ...process.env,
      OPENSEARCH_PATH_CONF: join(directory, 'config'),
      OPENSEARCH_TMPDIR: directory,
    },
    stdio: ['ignore', 'ignore', 'inherit'],
    // OpenSearch refuses to run as root.
    ...(process.getuid() === 0 && { uid: 65_534, gid: 65_534 }),
  })
  const exited = once(child, 'exit')
  t.teardown(async () => {
    child.kill('SIGKILL')
    await exited
    rmSync(directory, { recursive: true, force: true })
  })
  const writtenAddress = () => readFileSync(join(directory, 'logs/http.ports'), 'utf8').trim() || undefined
  const address = await until('OpenSearch listens', () => child.exitCode ?? writtenAddress())
  if (child.exitCode !== null) throw new Error(`OpenSearch exited with ${address}`)
  return `http://${address}`
}

await t.test('lines are indexed once and can be queried by label', { skip }, async (t) => {
  const url = await startOpenSearch(t)
  const query = async (q) => {
    await (await fetch(`${url}/lines/_refresh`)).text()
    const { hits } = await (await fetch(`${url}/lines/_search?${new URLSearchParams({ q, sort: '@timestamp' })}`)).json()
    return hits.hits
  }
  const cluster = await startCluster(t, {
    runtime: 'process',
    nodes: 1,
    replicas: 1,
    addons: 'logs',
    addonOptions: { logs: { opensearch: url, index: 'lines' } },
  })
  await cluster.apply({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'web', labels: { app: 'web', 'app.kubernetes.io/name': 'shop' } },
    spec: {
      restartPolicy: 'Never',
      containers: [{ name: 'web', image: 'busybox', command: ['sh', '-c', 'echo 2026-01-31; echo not a date'] }],
    },
  })
  const hits = await until('the lines', () => query('labels:"app.kubernetes.io/name=shop"').then((found) => found.length === 2 && found))
  t.same(
    hits.map(({ _source }) => _source.message),
    ['2026-01-31', 'not a date'],
  )

  const sink = createSink({ type: 'opensearch', url, index: 'lines' })
  t.teardown(() => sink.close())
  t.same(await sink.write(hits.map(({ _id, _source }) => ({ id: _id, body: _source }))), [])
  t.equal((await query('pod:web')).length, 2)
  t.match(await sink.write([{ id: 'bad', body: { '@timestamp': 'never' } }]), [/^mapper_parsing_exception/])
})
