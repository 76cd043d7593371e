// Gives the ConfigMap "demo" a finalizer and a Secret with its size. With the argument "buggy", it has the bugs of ../views.test.ts.
import { readFileSync } from 'node:fs'
import { request } from 'node:https'
import { createInterface } from 'node:readline'
import { json } from 'node:stream/consumers'

const isBuggy = process.argv[2] === 'buggy'
const config = JSON.parse(readFileSync(process.env.KUBECONFIG))
const { cluster } = config.clusters[0]
const ca = atob(cluster['certificate-authority-data'])
const headers = { authorization: `Bearer ${config.users[0].user.token}`, 'content-type': 'application/json' }

function send(method, path, body) {
  const url = `${cluster.server}/api/v1/namespaces/default/${path}`
  return new Promise((resolve) => request(url, { method, headers, ca }, resolve).end(JSON.stringify(body)))
}

async function call(...args) {
  const result = await json(await send(...args))
  return result.kind === 'Status' ? undefined : result
}

async function reconcile(demo) {
  const { metadata, data: labels } = demo
  const setFinalizers = (finalizers) => call('PUT', 'configmaps/demo', { ...demo, metadata: { ...metadata, finalizers } })
  if (!metadata.finalizers) return setFinalizers(['example.com/sizer'])
  if (metadata.deletionTimestamp) {
    await setFinalizers([])
    if (!isBuggy) return
  }
  const current = (await call('GET', 'secrets/demo'))?.metadata.labels
  const ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'demo', uid: metadata.uid }]
  const secret = { metadata: { name: 'demo', labels, ownerReferences } }
  if (!current) return call('POST', 'secrets', secret)
  if (isBuggy && current.color !== labels.color) {
    await call('DELETE', 'secrets/demo')
    return call('POST', 'secrets', secret)
  }
  if (!isBuggy || current.size < labels.size) await call('PUT', 'secrets/demo', secret)
}

for (;;)
  for await (const line of createInterface(await send('GET', 'configmaps?watch=1&resourceVersion=0&fieldSelector=metadata.name%3Ddemo'))) {
    const { type, object } = JSON.parse(line)
    if (type === 'ADDED' || type === 'MODIFIED') await reconcile(object)
  }
