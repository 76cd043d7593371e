/** Conformance checks shared by every admission policy and binding resource: discovery and all verbs. */
import type { Test } from 'tap'
import type { Loose } from '../../support/resource-harness.js'
import { createServerHarness } from '../../support/server-harness.js'

const root = '/apis/admissionregistration.k8s.io'

/** `change` names a spec field and two values. The patch sets the second value, and the update restores the first. */
export async function checkPolicyApi(
  t: Test,
  plural: string,
  spec: object,
  change: { readonly field: string; readonly values: readonly [string, string] },
  subresources: readonly string[] = [],
): Promise<void> {
  const harness = await createServerHarness()
  t.teardown(() => harness.close())
  const must = async (status: number, method: string, path: string, body?: unknown, type = 'application/json'): Promise<Loose> => {
    const sent = body === undefined ? {} : { body: JSON.stringify(body) }
    const found = await harness.request(method, path, { headers: { 'content-type': type }, ...sent })
    if (found.status !== status) throw new Error(`${method} ${path}: ${found.status}: ${found.text}`)
    return found.json ?? found.text
  }
  const { groups } = await must(200, 'GET', '/apis')
  t.ok(
    groups.some(({ name, versions }: Loose) => name === 'admissionregistration.k8s.io' && versions.some((v: Loose) => v.version === 'v1')),
  )
  t.ok((await must(200, 'GET', root)).versions.some(({ version }: Loose) => version === 'v1'))
  const served = (await must(200, 'GET', `${root}/v1`)).resources.map(({ name }: Loose) => name)
  for (const name of [plural, ...subresources.map((one) => `${plural}/${one}`)]) t.ok(served.includes(name), `${name} is served`)

  const all = `${root}/v1/${plural}`
  const ofTest = `${all}?labelSelector=test%3Dyes`
  const make = () => must(201, 'POST', all, { metadata: { generateName: 'example-', labels: { test: 'yes' } }, spec })
  await make()
  await make()
  const made = await make()
  const one = `${all}/${made.metadata.name}`
  t.equal((await must(200, 'GET', one)).metadata.uid, made.metadata.uid)
  const { metadata, items } = await must(200, 'GET', ofTest)
  t.equal(items.length, 3)

  const [before, after] = change.values
  const patch = { metadata: { annotations: { patched: 'true' } }, spec: { [change.field]: after } }
  const patched = await must(200, 'PATCH', one, patch, 'application/merge-patch+json')
  t.match(patched, patch)
  t.ok(Number(patched.metadata.resourceVersion) > Number(made.metadata.resourceVersion))
  const update = { ...patched, metadata: { ...patched.metadata, annotations: { patched: 'true', updated: 'true' } } }
  update.spec = { ...patched.spec, [change.field]: before }
  t.match(await must(200, 'PUT', one, update), { metadata: { annotations: { updated: 'true' } }, spec: { [change.field]: before } })
  const events = await harness.request('GET', `${ofTest}&watch=1&timeoutSeconds=1&resourceVersion=${metadata.resourceVersion}`)
  const seen = events.text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as Loose)
  t.match(seen[0], { type: 'MODIFIED', object: { metadata: { annotations: { patched: 'true' } } } })

  if (subresources.includes('status')) {
    const condition = (type: string) => ({ type, status: 'False', reason: 'E2E', message: '', lastTransitionTime: '2024-01-01T00:00:00Z' })
    t.equal((await must(200, 'GET', `${one}/status`)).metadata.uid, made.metadata.uid)
    const status = { conditions: [condition('Patched')] }
    const told = await must(200, 'PATCH', `${one}/status`, { status }, 'application/merge-patch+json')
    t.match(told, { status })
    const both = { conditions: [condition('Patched'), condition('Updated')] }
    t.match(await must(200, 'PUT', `${one}/status`, { ...told, status: both }), { status: both })
  }

  await must(200, 'DELETE', one)
  await must(404, 'GET', one)
  t.equal((await must(200, 'GET', ofTest)).items.length, 2)
  await must(200, 'DELETE', ofTest)
  t.equal((await must(200, 'GET', ofTest)).items.length, 0)
}
