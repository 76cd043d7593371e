/** Encryption at rest: published test vectors, upstream's storage format, key rotation, and a server with an encrypted store. */
import { createCipheriv, randomBytes } from 'node:crypto'
import t from 'tap'
import { createRandom } from '../../../src/base/random.js'
import { createSimCiphers } from '../../../src/cluster/sim/ciphers.js'
import { simulate } from '../../../src/cluster/sim/simulation.js'
import { builtinRegistry } from '../../../src/kubernetes/api/registry.js'
import { nodeCiphers } from '../../../src/kubernetes/apiserver/drivers/ciphers.js'
import type { EncryptionProvider, EncryptionSettings } from '../../../src/kubernetes/apiserver/encryption/protocol.js'
import { secretboxOpen, secretboxSeal } from '../../../src/kubernetes/apiserver/encryption/secretbox.js'
import { encryptStore } from '../../../src/kubernetes/apiserver/encryption/store.js'
import { createTransformer } from '../../../src/kubernetes/apiserver/encryption/transformer.js'
import { configMaps } from '../../../src/kubernetes/client/resources.js'
import { createMemoryStore } from '../../support/memory-store.js'
import { createResourceHarness } from '../../support/resource-harness.js'
import { createServerHarness } from '../../support/server-harness.js'

t.setTimeout(60_000)

const bytes = (text: string) => new TextEncoder().encode(text)
const text = (value: Uint8Array) => Buffer.from(value).toString('latin1')
const keyOf = (name: string, fill: number, length = 32) => ({ name, secret: new Uint8Array(length).fill(fill) })

t.test("secretbox matches NaCl's test vector", async (t) => {
  // From "Cryptography in NaCl", section 10, and NaCl's tests/secretbox.c.
  const key = Buffer.from('1b27556473e985d462cd51197a9a46c76009549eac6474f206c4ee0844f68389', 'hex')
  const nonce = Buffer.from('69696ee955b62b73cd62bda875fc73d68219e0036b7a0b37', 'hex')
  const message = Buffer.from(
    'be075fc53c81f2d5cf141316ebeb0c7b5228c52a4c62cbd44b66849b64244ffce5ecbaaf33bd751a1ac728d45e6c61296cdc3c01233561f41db66cce314adb310e3be8250c46f06dceea3a7fa1348057e2f6556ad6b1318a024a838f21af1fde048977eb48f59ffd4924ca1c60902e52f0a089bc76897040e082f937763848645e0705',
    'hex',
  )
  const sealed =
    'f3ffc7703f9400e52a7dfb4b3d3305d98e993b9f48681273c29650ba32fc76ce48332ea7164d96a4476fb8c531a1186ac0dfc17c98dce87b4da7f011ec48c97271d2c20f9b928fe2270d6fb863d51738b48eeee314a7cc8ab932164548e526ae90224368517acfeabd6bb3732bc0e9da99832b61ca01b6de56244a9e88d5f9b37973f622a43d14a6599b1f654cb45a74e355a5'
  t.equal(Buffer.from(secretboxSeal(key, nonce, message)).toString('hex'), sealed)
  t.same(Buffer.from(secretboxOpen(key, nonce, Buffer.from(sealed, 'hex')) ?? []), message)
  const tampered = Buffer.from(sealed, 'hex')
  tampered[40] = (tampered[40] as number) ^ 1
  t.equal(secretboxOpen(key, nonce, tampered), undefined, 'one flipped bit fails authentication')
  for (const length of [0, 1, 31, 32, 33, 1000]) {
    const value = randomBytes(length)
    t.same(Buffer.from(secretboxOpen(key, nonce, secretboxSeal(key, nonce, value)) ?? []), value, `${length} bytes round-trip`)
  }
})

t.test("encrypted values have upstream's format", async (t) => {
  const value = bytes('{"kind":"Secret"}')
  const storeKey = '/registry/secrets/default/x'
  for (const type of ['aesgcm', 'aescbc', 'secretbox'] as const) {
    const transformer = createTransformer([{ type, keys: [keyOf('key1', 1)] }], nodeCiphers)
    const stored = transformer.toStore(value, storeKey)
    t.ok(text(stored).startsWith(`k8s:enc:${type}:v1:key1:`))
    t.notOk(text(stored).includes('Secret'))
    t.notSame(stored, transformer.toStore(value, storeKey), 'each encryption uses a new nonce')
    t.equal(text(transformer.fromStore(stored, storeKey)), text(value))
    const other = createTransformer([{ type, keys: [keyOf('key1', 2)] }], nodeCiphers)
    // aescbc is unauthenticated: a wrong key yields valid padding once in 256 tries. That is why upstream advises against it.
    if (type !== 'aescbc')
      t.throws(() => other.fromStore(stored, storeKey), {
        code: 'CannotDecrypt',
        message: /the configured key with this name cannot decrypt it/,
      })
    if (type === 'aesgcm')
      t.throws(
        () => transformer.fromStore(stored, '/registry/secrets/default/y'),
        { code: 'CannotDecrypt' },
        'a value cannot be moved to another key',
      )
  }
  // kube-apiserver's format: prefix, nonce, ciphertext and tag, with the store key as additional data.
  const nonce = randomBytes(12)
  const cipher = createCipheriv('aes-256-gcm', keyOf('k', 7).secret, nonce)
  cipher.setAAD(Buffer.from(storeKey))
  const theirs = Buffer.concat([Buffer.from('k8s:enc:aesgcm:v1:k:'), nonce, cipher.update(value), cipher.final(), cipher.getAuthTag()])
  t.equal(text(createTransformer([{ type: 'aesgcm', keys: [keyOf('k', 7)] }], nodeCiphers).fromStore(theirs, storeKey)), text(value))
})

t.test('the first key encrypts and every key decrypts', async (t) => {
  const storeKey = '/registry/secrets/a/b'
  const value = bytes('secret')
  const old = createTransformer([{ type: 'aescbc', keys: [keyOf('old', 1)] }], nodeCiphers)
  const providers: EncryptionProvider[] = [
    { type: 'secretbox', keys: [keyOf('new', 2), keyOf('newer', 3)] },
    { type: 'aescbc', keys: [keyOf('old', 1)] },
    { type: 'identity' },
  ]
  const both = createTransformer(providers, nodeCiphers)
  t.equal(text(both.fromStore(old.toStore(value, storeKey), storeKey)), 'secret', 'the old key still decrypts')
  t.equal(text(both.fromStore(value, storeKey)), 'secret', 'plaintext is still readable')
  t.ok(text(both.toStore(value, storeKey)).startsWith('k8s:enc:secretbox:v1:new:'), 'the first key encrypts')
  t.throws(() => old.fromStore(both.toStore(value, storeKey), storeKey), {
    message: /unable to transform key "\/registry\/secrets\/a\/b": no matching prefix found/,
  })
  t.throws(() => old.fromStore(value, storeKey), { message: /it is not encrypted/ })
  const back = createTransformer([{ type: 'identity' }, { type: 'aescbc', keys: [keyOf('old', 1)] }], nodeCiphers)
  t.equal(text(back.toStore(value, storeKey)), 'secret', 'with identity first, values are written as plaintext')
})

t.test('encryption in the simulator is deterministic', async (t) => {
  for (const type of ['aesgcm', 'aescbc', 'secretbox'] as const) {
    const providers: EncryptionProvider[] = [{ type, keys: [keyOf('k', 4)] }]
    const transformer = createTransformer(providers, createSimCiphers(createRandom('1')))
    const stored = transformer.toStore(bytes('value'), '/a')
    t.equal(text(transformer.fromStore(stored, '/a')), 'value')
    t.same(
      createTransformer(providers, createSimCiphers(createRandom('1'))).toStore(bytes('value'), '/a'),
      stored,
      'the same seed gives the same bytes',
    )
    if (type === 'aesgcm') t.throws(() => transformer.fromStore(stored, '/b'), { code: 'CannotDecrypt' })
  }
  const apiServer = {
    encryption: { resources: [{ resources: ['*.*'], providers: [{ type: 'aesgcm' as const, keys: [keyOf('k', 4)] }] }] },
    flowControl: { fairness: true, readsMax: 400, writesMax: 200 },
  }
  const runWithSeed = (seed: string) =>
    simulate(
      { seed, nodes: 0, topology: 'api', apiServer, turn: (run) => void setImmediate(run) },
      async ({ client, kill, until: wait }) => {
        const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'c', namespace: 'default' }, data: { a: '1' } }
        await wait('it is written', async () => Boolean(await client.create(configMaps, object)))
        kill('apiserver')
        await wait('another API server reads it', async () => (await client.get(configMaps, 'c', { namespace: 'default' })).data?.a === '1')
      },
    )
  const [one, again] = [await runWithSeed('5'), await runWithSeed('5')]
  t.equal(one.outcome, 'passed')
  t.equal(again.hash, one.hash, 'the same seed gives the same run')
})

t.test('the server encrypts the configured resources transparently', async (t) => {
  const encryption: EncryptionSettings = {
    resources: [
      { resources: ['configmaps'], providers: [{ type: 'identity' }] },
      { resources: ['secrets', '*.apps'], providers: [{ type: 'aesgcm', keys: [keyOf('k1', 5)] }, { type: 'identity' }] },
      { resources: ['*.'], providers: [{ type: 'secretbox', keys: [keyOf('k2', 6)] }, { type: 'identity' }] },
    ],
  }
  const harness = await createServerHarness({ api: { encryption } })
  t.teardown(() => harness.close())
  const json = { 'content-type': 'application/json' }
  const post = (path: string, body: unknown) => harness.request('POST', path, { headers: json, body: JSON.stringify(body) })
  const stored = async (key: string) => text((await harness.store.range({ key })).items[0]?.value ?? new Uint8Array())
  t.equal((await post('/api/v1/namespaces/default/secrets', { metadata: { name: 's' }, stringData: { password: 'hunter2' } })).status, 201)
  t.equal((await post('/api/v1/namespaces/default/configmaps', { metadata: { name: 'c' }, data: { a: 'plain' } })).status, 201)
  const template = { metadata: { labels: { a: 'b' } }, spec: { containers: [{ name: 'c', image: 'i' }] } }
  await post('/apis/apps/v1/namespaces/default/deployments', {
    metadata: { name: 'd' },
    spec: { selector: { matchLabels: { a: 'b' } }, template },
  })
  t.match(await stored('/registry/secrets/default/s'), /^k8s:enc:aesgcm:v1:k1:/)
  t.match(await stored('/registry/deployments/default/d'), /^k8s:enc:aesgcm:v1:k1:/, 'a group wildcard')
  t.match(await stored('/registry/configmaps/default/c'), /^\{.*plain/, 'the first matching entry wins')
  t.match(
    await stored('/registry/services/specs/default/kubernetes'),
    /^k8s:enc:secretbox:v1:k2:/,
    'the core group wildcard, for a resource with a two-part storage prefix',
  )
  t.match(await stored('/registry/clusterroles/admin'), /^\{/, 'an unlisted resource is plaintext')
  const read = await harness.request('GET', '/api/v1/namespaces/default/secrets/s')
  t.equal(read.json.data.password, Buffer.from('hunter2').toString('base64'), 'clients get plaintext')
  const patched = await harness.request('PATCH', '/api/v1/namespaces/default/secrets/s', {
    headers: { 'content-type': 'application/merge-patch+json' },
    body: '{"metadata":{"labels":{"x":"y"}}}',
  })
  t.equal(patched.json.metadata.labels.x, 'y', 'a compare-and-swap succeeds')
  t.equal((await harness.request('DELETE', '/api/v1/namespaces/default/secrets/s')).status, 200)
  // Another server over the same store, first with the wrong key, then with the right one.
  const registry = builtinRegistry()
  const reading = (fill: number) =>
    encryptStore(
      harness.store,
      { resources: [{ resources: ['*.apps'], providers: [{ type: 'aesgcm', keys: [keyOf('k1', fill)] }] }] },
      nodeCiphers,
      registry,
    )
  await t.rejects(reading(9).range({ key: '/registry/deployments/default/d' }), {
    name: 'Error',
    message: /unable to transform key/,
  })
  t.match(text((await reading(5).range({ key: '/registry/deployments/default/d' })).items[0]?.value as Uint8Array), /"kind":"Deployment"/)
})

t.test('a no-op update re-encrypts an outdated value', async (t) => {
  const memory = createMemoryStore()
  const secrets = '/api/v1/namespaces/default/secrets'
  const key = '/registry/secrets/default/s'
  const stored = async () => text((await memory.range({ key })).items[0]?.value ?? new Uint8Array())
  const plain = await createResourceHarness({ memory })
  await plain.must(201, 'POST', secrets, { metadata: { name: 's' }, stringData: { password: 'hunter2' } })
  plain.stop()
  const providers: EncryptionProvider[] = [{ type: 'aesgcm', keys: [keyOf('k1', 5)] }, { type: 'identity' }]
  const store = encryptStore(memory, { resources: [{ resources: ['secrets'], providers }] }, nodeCiphers, builtinRegistry())
  const harness = await createResourceHarness({ memory, store })
  const secret = await harness.must(200, 'GET', `${secrets}/s`)
  t.match(await stored(), /^\{/)
  const written = await harness.must(200, 'PUT', `${secrets}/s`, secret)
  t.match(await stored(), /^k8s:enc:aesgcm:v1:k1:/)
  t.not(written.metadata.resourceVersion, secret.metadata.resourceVersion)
  t.same(await harness.must(200, 'PUT', `${secrets}/s`, written), written, 'a second no-op update writes nothing')
  harness.stop()
})
