// The operator keeps running across resets. Its informer sees each reset as deletions.
import assert from 'node:assert/strict'
import { after, afterEach, test } from 'node:test'
import { CoreV1Api, KubeConfig } from '@kubernetes/client-node'
import { createCluster } from 'troupe'
import { startOperator } from './operator.mjs'

const cluster = await createCluster({ nodes: 0, runtime: 'sim', manifests: 'operator.yaml' })
const kubeconfig = await cluster.kubeconfigFor({ serviceAccount: 'default/website-operator' })
const operator = new AbortController()
await startOperator(kubeconfig, await cluster.webhooks.install('webhook.yaml'), operator.signal)

const installed = await cluster.checkpoint()
afterEach(() => cluster.reset(installed))
after(() => {
  operator.abort()
  return cluster.stop()
})

const website = (html) => ({ apiVersion: 'example.com/v1', kind: 'Website', metadata: { name: 'home' }, spec: { html } })

test('publishes and updates the page', async () => {
  for (const html of ['Hello', 'Goodbye']) {
    await cluster.apply(website(html))
    await cluster.waitFor('website/home', 'Ready')
    assert.equal((await cluster.client.get('configmap/home')).data?.['index.html'], html)
  }
})

test('the webhook refuses an empty page', async () => {
  await assert.rejects(cluster.apply(website('')), /spec.html is required/)
})

test('the garbage collector deletes the page with its Website', async () => {
  await cluster.apply(website('Hello'))
  await cluster.waitFor('website/home', 'Ready')
  await cluster.client.delete('website/home')
  await cluster.waitFor('configmap/home', 'deleted')
})

test('the operator may not read Secrets', async () => {
  const config = new KubeConfig()
  config.loadFromString(kubeconfig)
  await assert.rejects(config.makeApiClient(CoreV1Api).listSecretForAllNamespaces(), { code: 403 })
})

test('the operator survives a crash of the API server', async () => {
  await cluster.kill('apiserver')
  await cluster.apply(website('Still here'))
  await cluster.waitFor('website/home', 'Ready')
})
