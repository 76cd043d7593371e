// Turns each Website into a ConfigMap, and serves its admission webhook. Nothing here depends on Troupe.
import { once } from 'node:events'
import { createServer } from 'node:https'
import { json } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { CoreV1Api, CustomObjectsApi, KubeConfig, makeInformer, PatchStrategy, setHeaderOptions } from '@kubernetes/client-node'

const websites = { group: 'example.com', version: 'v1', plural: 'websites' }

async function reconcile(core, custom, { name, namespace }) {
  const website = await custom.getNamespacedCustomObject({ ...websites, name, namespace })
  const { uid, generation } = website.metadata
  const ownerReferences = [{ apiVersion: 'example.com/v1', kind: 'Website', name, uid }]
  const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, ownerReferences }, data: { 'index.html': website.spec.html } }
  const serverSideApply = setHeaderOptions('Content-Type', PatchStrategy.ServerSideApply)
  await core.patchNamespacedConfigMap({ name, namespace, body, fieldManager: 'website-operator', force: true }, serverSideApply)
  website.status = { conditions: [{ type: 'Ready', status: 'True', observedGeneration: generation }] }
  await custom.replaceNamespacedCustomObjectStatus({ ...websites, name, namespace, body: website })
}

async function validate(incoming, outgoing) {
  const { request, ...review } = await json(incoming)
  const response = { uid: request.uid, allowed: Boolean(request.object.spec?.html), status: { message: 'spec.html is required' } }
  outgoing.setHeader('content-type', 'application/json').end(JSON.stringify({ ...review, response }))
}

/** Runs until the signal is aborted. */
export async function startOperator(kubeconfig, { host, port, cert, key }, signal) {
  await once(createServer({ cert, key }, validate).listen({ host, port, signal }), 'listening')
  const config = new KubeConfig()
  config.loadFromString(kubeconfig)
  const [core, custom] = [config.makeApiClient(CoreV1Api), config.makeApiClient(CustomObjectsApi)]
  const later = (work) => sleep(200).then(() => signal.aborted || work())
  const sync = (website) => reconcile(core, custom, website.metadata).catch((error) => error.code === 404 || later(() => sync(website)))
  const informer = makeInformer(config, '/apis/example.com/v1/websites', () => custom.listClusterCustomObject(websites))
  const reconnect = () => later(() => informer.start().catch(reconnect))
  informer.on('add', sync)
  informer.on('update', sync)
  informer.on('error', reconnect)
  signal.addEventListener('abort', () => informer.stop())
  await informer.start()
}
