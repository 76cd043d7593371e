/** Keeps the Secret "extra" while the ConfigMap "demo" has extra: on. Its argument is a behaviour. */
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { request } from 'node:https'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'

const behaviour = process.argv[2]
const config = JSON.parse(readFileSync(process.env.KUBECONFIG))
const { server, 'certificate-authority-data': ca } = config.clusters[0].cluster

function call(method, path, body) {
  const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
  const options = { method, ca: atob(ca), headers: { authorization: `Bearer ${config.users[0].user.token}`, 'content-type': type } }
  const group = path.startsWith('statefulsets') ? 'apis/apps' : 'api'
  return new Promise((resolve) => request(`${server}/${group}/v1/namespaces/default/${path}`, options, resolve).end(JSON.stringify(body)))
}
const succeeds = async (...parts) => (await call(...parts)).resume().statusCode < 300
const create = (name, annotations) => succeeds('POST', 'secrets', { metadata: { name, annotations } })

async function applySet(image) {
  const labels = { app: 'db' }
  const template = { metadata: { labels }, spec: { containers: [{ name: 'db', image }] } }
  const set = { metadata: { name: 'db' }, spec: { selector: { matchLabels: labels }, updateStrategy: { type: 'OnDelete' }, template } }
  if (!(await succeeds('POST', 'statefulsets', set))) await succeeds('PATCH', 'statefulsets/db', set)
}

const passes = { queue: 0, work: 0 }
const metrics = () =>
  Object.entries(passes).map(([kind, count]) => `workqueue_${kind}_duration_seconds_count{controller="a",name="a"} ${count}\n`)
if (['serves-metrics', 'hangs', 'hangs-on-retry'].includes(behaviour))
  createServer((_, response) => response.end(metrics().join(''))).listen(0, '127.0.0.1')

let hasRelisted = false
async function reconcile({ extra, mode }) {
  const isOn = extra === 'on'
  if (behaviour.endsWith('dials')) console.error('dial tcp db.default.svc:5432: connection refused')
  if (behaviour === 'writes-defaults' && isOn && !mode) await succeeds('PATCH', 'configmaps/demo', { data: { mode: 'usual' } })
  if (behaviour === 'writes-defaults' ? isOn : behaviour === 'ignores-relists' && !hasRelisted) await create('kept')
  if (behaviour.startsWith('never-rolls')) await applySet(`db:${extra}`)
  if (behaviour === 'annotates' && isOn && (await create('extra')))
    await succeeds('PATCH', 'secrets/extra', { metadata: { annotations: { seen: 'yes' } } })
  if (behaviour === 'trusts-first' && (await create('a'))) for (const name of ['b', 'c']) await create(name)
  if (behaviour.startsWith('hangs') && (!(await create('extra')) || behaviour === 'hangs')) await sleep(3_600_000)
  if (isOn) return create('extra')
  if (!(await succeeds('GET', 'secrets/extra'))) return
  // Only a stale view makes the first pass delete, so runs without faults do not show that pause.
  if (behaviour === 'pauses' || (behaviour === 'serves-metrics' && passes.work === 0)) await sleep(2_500)
  await succeeds('DELETE', 'secrets/extra')
}

for (; ; hasRelisted = true)
  for await (const line of createInterface(await call('GET', 'configmaps?watch=1&resourceVersion=0&fieldSelector=metadata.name%3Ddemo'))) {
    const { type, object } = JSON.parse(line)
    if (type === 'ERROR') break
    passes.queue++
    await reconcile(object.data)
    passes.work++
  }
