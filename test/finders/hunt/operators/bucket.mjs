// A correct operator for resources outside the cluster. Each Bucket gets a bucket and an access key in cloud.mjs, and a Secret with the key.
// ../../../bench/hunt-mutants.ts changes single lines of the functions in this file.
import { isDeepStrictEqual as isSame } from 'node:util'
import { cloud, kube, watch, workQueue } from './controller.mjs'

const buckets = '/apis/example.com/v1/namespaces/default/buckets'
const secrets = '/api/v1/namespaces/default/secrets'
const finalizer = 'example.com/bucket'
const retryMs = 50

function ignoreNotFound(error) {
  if (error.status !== 404) throw error
}

async function reconcile(name) {
  const bucket = await kube('GET', `${buckets}/${name}`).catch(ignoreNotFound)
  if (!bucket) return
  if (bucket.metadata.deletionTimestamp) return finalize(bucket)
  await addFinalizer(bucket)
  const remote = await ensureBucket(bucket)
  await setStatus(bucket, { bucketId: remote.id })
  await ensureSettings(bucket, remote)
  const keyId = await ensureKey(bucket, remote.id)
  await deleteKeys(remote.id, keyId)
  await setStatus(bucket, { keyId, phase: 'Ready', observedGeneration: bucket.metadata.generation })
}

async function finalize(bucket) {
  if (!hasFinalizer(bucket)) return
  // The bucket may exist although its id was never recorded.
  const id = bucket.status?.bucketId ?? (await ensureBucket(bucket)).id
  await deleteKeys(id).catch(ignoreNotFound)
  await cloud('DELETE', `/buckets/${id}`).catch(ignoreNotFound)
  await removeFinalizer(bucket)
}

/** A list may lack a new bucket. The token then makes the cloud return that bucket instead of creating another. */
async function ensureBucket({ metadata: { name, uid } }) {
  const { items } = await cloud('GET', `/buckets?owner=${uid}`)
  if (items.length > 0) return items[0]
  return cloud('POST', '/buckets', { name, owner: uid, clientToken: uid })
}

/** `remote` may be outdated, so a new spec is written even if it seems to be in place. */
async function ensureSettings({ metadata, spec, status }, remote) {
  const { tags = {}, versioning = false } = spec
  const isNewSpec = status?.observedGeneration !== metadata.generation
  if (isNewSpec || !isSame(remote.tags, tags)) await cloud('PUT', `/buckets/${remote.id}/tags`, { tags })
  if (isNewSpec || remote.versioning !== versioning) await cloud('PUT', `/buckets/${remote.id}/versioning`, { versioning })
}

/** Returns the id of the key in the Secret. A key cannot be changed, and the cloud shows its secret only once. */
async function ensureKey(bucket, bucketId) {
  const { name, uid } = bucket.metadata
  const { access = 'read' } = bucket.spec
  const secret = await kube('GET', `${secrets}/${name}`).catch(ignoreNotFound)
  if (secret && secret.metadata.ownerReferences?.[0].uid !== uid) throw new Error(`The Secret ${name} belongs to something else`)
  if (secret && atob(secret.data.access) === access) return atob(secret.data.keyId)
  const key = await cloud('POST', `/buckets/${bucketId}/keys`, { access })
  await saveSecret(bucket, secret, { access, bucketId, keyId: key.id, secretKey: key.secret })
  return key.id
}

async function saveSecret({ apiVersion, kind, metadata: { name, uid } }, existing, stringData) {
  if (existing) return kube('PUT', `${secrets}/${name}`, { ...existing, stringData })
  const ownerReferences = [{ apiVersion, kind, name, uid }]
  return kube('POST', secrets, { metadata: { name, ownerReferences }, stringData })
}

/** Besides a replaced key, this deletes those that were created but never reached the Secret. */
async function deleteKeys(bucketId, keptId) {
  const { items } = await cloud('GET', `/buckets/${bucketId}/keys`)
  for (const { id } of items) if (id !== keptId) await cloud('DELETE', `/buckets/${bucketId}/keys/${id}`).catch(ignoreNotFound)
}

function hasFinalizer({ metadata }) {
  return metadata.finalizers?.includes(finalizer)
}

async function addFinalizer(bucket) {
  if (hasFinalizer(bucket)) return
  const { finalizers = [] } = bucket.metadata
  await update(bucket, '', { metadata: { ...bucket.metadata, finalizers: [...finalizers, finalizer] } })
}

async function removeFinalizer(bucket) {
  const finalizers = bucket.metadata.finalizers.filter((one) => one !== finalizer)
  await update(bucket, '', { metadata: { ...bucket.metadata, finalizers } }).catch(ignoreNotFound)
}

async function setStatus(bucket, fields) {
  const status = { ...bucket.status, ...fields }
  if (!isSame(status, bucket.status)) await update(bucket, '/status', { status })
}

/** Fails with 409 if the Bucket has changed since it was read. */
async function update(bucket, subresource, fields) {
  Object.assign(bucket, await kube('PUT', `${buckets}/${bucket.metadata.name}${subresource}`, { ...bucket, ...fields }))
}

async function reconcileOrRetry(name) {
  try {
    await reconcile(name)
  } catch (error) {
    console.error(error.message)
    setTimeout(enqueue, retryMs, name)
  }
}

function start() {
  watch(buckets, enqueue)
  watch(secrets, enqueue)
}

const enqueue = workQueue(reconcileOrRetry)
start()
