/** Fills a cluster to a limit, then restarts it and lists everything. Arguments: `configmaps` or `pods`, a count, and bytes of padding. */
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { get } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Etcd3 } from 'etcd3'
import { limits } from '../../src/base/limits.js'
import { createCluster } from '../../src/library/index.js'
import { apiOf, until } from '../support/cluster.js'
import { report } from './report.js'

const [resource = 'configmaps', ...numbers] = process.argv.slice(2)
const [count = limits.objectsMax, padding = 0] = numbers.map(Number)
const path = `/api/v1/namespaces/default/${resource}`
const dataDir = mkdtempSync(join(tmpdir(), 'troupe-quota-'))
const options = { dataDir, nodes: 0, runtime: 'sim', replicas: 1, startTimeoutMs: 600_000 }
const record = (what: string, unit: string, value: number) =>
  report({ bench: 'quota', what: `${count} ${resource}: ${what}`, unit }, [value])

function objectOf(name: string) {
  const text = 'x'.repeat(padding)
  const spec = { schedulerName: 'none', containers: [{ name: 'c', image: 'x', args: [text] }] }
  return { metadata: { name }, ...(resource === 'pods' ? { spec } : { data: { text } }) }
}

/** Copies one stored object through the etcd API, which takes a hundred in one write. */
async function fill(): Promise<void> {
  await using cluster = await createCluster({ ...options, etcdPort: 0 })
  const api = apiOf(cluster.kubeconfig)
  const { uid } = (await api.request('POST', path, objectOf('original'))).body.metadata
  api.close()
  const { endpoints, ca, certificate, key } = cluster.etcd
  const credentials = { rootCertificate: readFileSync(ca), certChain: readFileSync(certificate), privateKey: readFileSync(key) }
  const etcd = new Etcd3({ hosts: endpoints, credentials })
  const prefix = `/registry/${resource}/default/`
  const stored = await etcd.get(`${prefix}original`).string()
  const put = (number: number) => {
    const name = String(number).padStart(8, '0')
    const value = stored.replace('original', name).replace(uid, name + uid.slice(8))
    return { request_put: { key: Buffer.from(prefix + name), value: Buffer.from(value) } }
  }
  const batch = padding > 10_000 ? 1 : 100
  for (let done = 0; done < count; done += batch) await etcd.kv.txn({ success: Array.from({ length: batch }, (_, i) => put(done + i)) })
  etcd.close()
}

/** Reads a response until it has shown every object. */
async function readAll(api, query: string): Promise<void> {
  const [response] = await once(get(api.server + path + query, api.tls), 'response')
  const mark = '"uid":'
  let [seen, tail] = [0, '']
  for await (const chunk of response) {
    const text = tail + chunk
    seen += text.split(mark).length - 1
    tail = text.slice(1 - mark.length)
    if (seen > count) return
  }
  throw new Error(`Got ${seen} of ${count} objects, with status ${response.statusCode}`)
}

async function timed<T>(what: string, run: () => Promise<T>): Promise<T> {
  const startedAt = performance.now()
  const result = await run()
  record(what, 'ms', performance.now() - startedAt)
  return result
}

try {
  await timed('fill', fill)
  await using cluster = await timed('restart', () => createCluster(options))
  record('resident memory after the restart', 'MiB', process.memoryUsage.rss() / 2 ** 20)
  const api = apiOf(cluster.kubeconfig)
  await timed('list', () => readAll(api, ''))
  await timed('watch', () => readAll(api, '?watch=1'))
  const { status, body } = await api.request('POST', path, objectOf('another'))
  console.error(`One more create: ${status} ${body.message ?? ''}`)
  await api.request('DELETE', `${path}/original?propagationPolicy=Foreground`)
  const isGone = async () => (await api.request('GET', `${path}/original`)).status === 404
  await timed('foreground deletion', () => until('the garbage collector has synced', isGone, 400_000))
  api.close()
  record('peak resident memory', 'MiB', process.resourceUsage().maxRSS / 1024)
  for (const { name, restarts, lastExit } of await cluster.actors())
    if (restarts) console.error(`${name}: ${restarts} restarts, ${lastExit}`)
} finally {
  rmSync(dataDir, { recursive: true, force: true })
}
