// The operator of docs/guides/hunt.md. It gives each Widget a Secret and a ConfigMap, and has one bug.
import { randomUUID } from 'node:crypto'
import { apply, createIfAbsent, list, watch } from './client.mjs'

const widgets = '/apis/example.com/v1/namespaces/default/widgets'
const secrets = '/api/v1/namespaces/default/secrets'
const configMaps = '/api/v1/namespaces/default/configmaps'

async function reconcile({ apiVersion, kind, metadata: { name, uid }, spec }) {
  const metadata = { name, ownerReferences: [{ apiVersion, kind, name, uid }] }
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { password: randomUUID() } }
  const configMap = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { color: spec.color } }

  const isNew = await createIfAbsent(secrets, secret)
  if (isNew) await apply(`${configMaps}/${name}`, configMap)
  await apply(`${widgets}/${name}/status`, { apiVersion, kind, status: { phase: 'Ready' } })
}

let queue = Promise.resolve()
let isQueued = false

function enqueue() {
  if (!isQueued) queue = queue.then(reconcileAll)
  isQueued = true
}

async function reconcileAll() {
  isQueued = false
  try {
    for (const widget of await list(widgets)) await reconcile(widget)
  } catch (error) {
    console.error(error.message)
    setTimeout(enqueue, 100)
  }
}

for (const path of [widgets, secrets, configMaps]) watch(path, enqueue)
