// A mock of a storage service on 127.0.0.1:$PORT, for bucket.mjs. It has buckets and their access keys. GET /state lists everything.
import { randomBytes } from 'node:crypto'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'

const buckets = new Map()
const keys = new Map()
/** By client token, the bucket that it created, even if that has been deleted since. */
const created = new Map()

const newId = (prefix) => `${prefix}-${randomBytes(8).toString('hex')}`
const keysOf = (bucket) => [...keys.values()].filter(({ bucketId }) => bucketId === bucket.id)
const failure = (status, error) => [status, { error }]

/** Names need not be unique, so only a token makes a repeated request harmless. */
function createBucket({ body: { name, owner, clientToken } }) {
  if (!name) return failure(400, 'A bucket needs a name')
  if (created.has(clientToken)) return [200, created.get(clientToken)]
  const bucket = { id: newId('bkt'), name, owner, tags: {}, versioning: false }
  buckets.set(bucket.id, bucket)
  if (clientToken) created.set(clientToken, bucket)
  return [201, bucket]
}

function deleteBucket({ bucket }) {
  if (keysOf(bucket).length > 0) return failure(409, 'The bucket still has access keys')
  buckets.delete(bucket.id)
  return [200, {}]
}

/** It takes no token, and only this response has the secret. */
function createKey({ bucket, body: { access } }) {
  if (!['read', 'write'].includes(access)) return failure(400, 'access must be read or write')
  const key = { id: newId('key'), bucketId: bucket.id, access }
  keys.set(key.id, key)
  return [201, { ...key, secret: newId('secret') }]
}

function deleteKey({ bucket, keyId }) {
  if (keys.get(keyId)?.bucketId !== bucket.id) return failure(404, 'No such key')
  keys.delete(keyId)
  return [200, {}]
}

function setter(field, type) {
  return ({ bucket, body }) =>
    typeof body[field] === type ? [200, Object.assign(bucket, { [field]: body[field] })] : failure(400, `${field} is missing`)
}

const routes = {
  'GET /state': () => [200, { buckets: [...buckets.values()], keys: [...keys.values()] }],
  'GET /buckets': ({ owner }) => [200, { items: [...buckets.values()].filter((bucket) => !owner || bucket.owner === owner) }],
  'POST /buckets': createBucket,
  'GET /buckets/ID': ({ bucket }) => [200, bucket],
  'DELETE /buckets/ID': deleteBucket,
  'PUT /buckets/ID/tags': setter('tags', 'object'),
  'PUT /buckets/ID/versioning': setter('versioning', 'boolean'),
  'GET /buckets/ID/keys': ({ bucket }) => [200, { items: keysOf(bucket) }],
  'POST /buckets/ID/keys': createKey,
  'DELETE /buckets/ID/keys/ID': deleteKey,
}

async function handle(request) {
  const { pathname, searchParams } = new URL(request.url, 'http://cloud')
  const parts = pathname.split('/')
  const [, , bucketId, , keyId] = parts
  const route = routes[`${request.method} ${parts.map((part, i) => (i === 2 || i === 4 ? 'ID' : part)).join('/')}`]
  const body = JSON.parse((await text(request)) || '{}')
  if (!route) return failure(400, 'No such operation')
  if (bucketId !== undefined && !buckets.has(bucketId)) return failure(404, 'No such bucket')
  return route({ bucket: buckets.get(bucketId), keyId, owner: searchParams.get('owner'), body })
}

const server = createServer(async (request, response) => {
  const [status, body] = await handle(request).catch((error) => failure(400, error.message))
  response.writeHead(status, { 'content-type': 'application/json' }).end(`${JSON.stringify(body)}\n`)
})
server.listen(Number(process.env.PORT), '127.0.0.1', () => process.stdout.write(`http://127.0.0.1:${server.address().port}\n`))
