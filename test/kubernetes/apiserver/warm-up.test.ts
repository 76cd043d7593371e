import { generateKeyPairSync } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { kubernetesVersions } from '../../../src/base/kubernetes-version.js'
import { deepFreeze } from '../../../src/base/records.js'
import { ruleValidator } from '../../../src/kubernetes/api/cel/rules.js'
import { customKinds } from '../../../src/kubernetes/api/custom/kinds.js'
import { gateTable } from '../../../src/kubernetes/api/gates/history.js'
import { builtinRegistry } from '../../../src/kubernetes/api/registry.js'
import { createCrypto } from '../../../src/kubernetes/apiserver/drivers/crypto.js'
import { spareTime } from '../../../src/kubernetes/apiserver/drivers/spare-time.js'
import { definition, samples } from '../../../src/kubernetes/apiserver/warm-up/samples.js'
import { scratchRequests, warmUp } from '../../../src/kubernetes/apiserver/warm-up/warm-up.js'
import { createHeaderCompression } from '../../../src/kubernetes/http/drivers/compression.js'

const signing = generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({ type: 'pkcs1', format: 'pem' }) as string
const parts = { crypto: await createCrypto({ signing }), compression: createHeaderCompression }
const kindsOf = (objects) => [...new Set(objects.map(({ kind }) => kind))].sort()

async function responsesOf(registry) {
  const responses = []
  for await (const response of scratchRequests({ ...parts, registry })) if (response) responses.push(response)
  return responses
}

/** The kinds of the samples that the scratch server has created, in its responses that are JSON. */
function createdKinds(responses) {
  const created = responses.filter(({ status, headers }) => status === 201 && headers['content-type'] === 'application/json')
  const objects = created.map(({ body }) => JSON.parse(Buffer.from(body).toString()))
  return kindsOf(objects.filter(({ metadata }) => metadata.labels?.app === 'sample'))
}

t.test('every sample is accepted in every release, whatever the feature gates', async (t) => {
  deepFreeze(samples)
  const gates = Object.keys(gateTable)
  const releases = kubernetesVersions.map((kubernetesVersion) => ({ kubernetesVersion }))
  for (const served of [...releases, { gatesOn: gates }, { gatesOff: gates }]) {
    const responses = await responsesOf(builtinRegistry(served))
    t.same(createdKinds(responses), kindsOf(samples))
    t.same(
      responses.filter(({ status }) => status >= 500),
      [],
    )
  }
})

t.test('an API that is turned off is left out, and the real registry is unchanged', async (t) => {
  const registry = builtinRegistry({ apisOff: ['apps/v1'] })
  const kinds = registry.kinds()
  t.same(createdKinds(await responsesOf(registry)), kindsOf(samples.filter(({ apiVersion }) => apiVersion !== 'apps/v1')))
  t.equal(registry.kinds(), kinds)
  t.equal(registry.customVersions.size, 0)
})

t.test('a CRD that arrives later is prepared once', async (t) => {
  const registry = builtinRegistry()
  const stop = new AbortController()
  let onChange = () => {}
  let onDrained = () => {}
  const drained = () => new Promise<void>((resolve) => (onDrained = resolve)).then(() => new Promise(setImmediate))
  async function runWhileIdle(steps) {
    while (!(await steps.next()).done);
    onDrained()
  }
  const subscribe = (_resource, listener) => {
    onChange = listener
    return { cancel() {} }
  }
  const options = { ...parts, registry, signal: stop.signal, countRequests: () => 0 }
  const running = warmUp({ ...options, spareTime: { ...spareTime, runWhileIdle }, lookup: { subscribe } })
  await drained()
  let compilations = 0
  const rules = Object.assign(() => [], { precompile: () => Array(++compilations) })
  for (const { kind } of customKinds(definition as never, { schemas: registry.schemas, rulesOf: () => rules })) registry.add(kind)
  for (const change of ['the creation', 'a later change']) {
    onChange()
    await drained()
    t.equal(compilations, 1, `after ${change}`)
  }
  stop.abort()
  await running
})

t.test('rules are compiled one schema node at a time, and then validate as before', async (t) => {
  const positive = { type: 'integer', 'x-kubernetes-validations': [{ rule: 'self > 0' }] }
  const schema = { type: 'object', properties: { a: positive, b: { type: 'array', items: positive }, c: { type: 'string' } } }
  const validate = ruleValidator(schema)
  t.equal([...validate.precompile()].length, 2)
  t.match(validate({ a: 1, b: [0] }, undefined), [{ field: 'b[0]' }])
})

function startSteps(t, countRequests) {
  const stop = new AbortController()
  const keepAlive = setInterval(() => {}, 60_000)
  t.teardown(() => clearInterval(keepAlive))
  let taken = 0
  async function* steps() {
    for (;;) yield ++taken === 3 && stop.abort()
  }
  return { running: spareTime.runWhileIdle(steps(), stop.signal, countRequests), taken: () => taken }
}

t.test('steps wait while the thread is busy, and end when the server stops', async (t) => {
  const { running, taken } = startSteps(t, () => 0)
  let isBusy = true
  void sleep(200).then(() => (isBusy = false))
  while (isBusy) await new Promise(setImmediate)
  t.equal(taken(), 0)
  await running
  t.equal(taken(), 3)
})

t.test('steps wait while requests arrive, however cheap they are', async (t) => {
  let [requests, isBusy] = [0, true]
  const { running, taken } = startSteps(t, () => (isBusy ? ++requests : requests))
  await sleep(200)
  t.equal(taken(), 0)
  isBusy = false
  await running
  t.equal(taken(), 3)
})
