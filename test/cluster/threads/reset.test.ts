/** After any sequence of changes and checkpoints, a reset gives exactly a checkpoint's objects. TROUPE_SEED and TROUPE_RUNS choose the sequences. */
import { deepStrictEqual } from 'node:assert'
import fc from 'fast-check'
import t from 'tap'
import { startCluster, until } from '../../support/cluster.js'
import { configMap, deployment, namesOf, podSpec, service, widget, widgetCrd } from '../../support/manifests.js'

t.setTimeout(1_200_000)
const cluster = await startCluster(t, { nodes: 1, replicas: 1, runtime: 'sim' })
const { client } = cluster
t.beforeEach((t) => {
  t.setTimeout(1_200_000)
  return cluster.reset()
})

const core = (kind, name, fields = {}) => ({ apiVersion: 'v1', kind, metadata: { name }, ...fields })
const makers = {
  configmaps: (name, n) => configMap(name, { n: String(n) }),
  // Two of the largest do not fit in one transaction.
  secrets: (name, n) => core('Secret', name, { stringData: { n: 'x'.repeat(n * 200_000) } }),
  services: (name, n) => service(name, { type: n ? 'ClusterIP' : 'NodePort' }),
  pods: (name) => core('Pod', name, { spec: podSpec() }),
  deployments: (name, n) => deployment(name, n),
  widgets: (name, n) => ({ ...widget(name), spec: { n } }),
}
const listed = [...Object.keys(makers), 'namespaces', 'crds', 'replicasets', 'serviceaccounts', 'ipaddresses']

/** Every object by type and name, without what a reset may change: versions, status, and the UID of a pod that runs again. */
async function objects() {
  const hasWidgets = (await client.list('crds')).length > 0
  const found = {}
  for (const type of listed.filter((one) => hasWidgets || one !== 'widgets'))
    for (const { status: _, metadata, ...body } of await client.list(type, { allNamespaces: true })) {
      const { resourceVersion: _version, managedFields: _fields, uid, ...meta } = metadata
      found[`${type}/${meta.namespace ?? ''}/${meta.name}`] = { ...body, ...meta, uid: type === 'pods' ? '' : uid }
    }
  return found
}

/** A checkpoint in which no controller has work left, with its objects. */
const checkpointAtRest = () =>
  until('the cluster is at rest', async () => {
    const before = await objects()
    const checkpoint = await cluster.checkpoint()
    const all = Object.values(before)
    const ownedBy = (owner) => all.filter(({ ownerReferences = [] }) => ownerReferences.some(({ uid }) => uid === owner.uid))
    const hasWork = (one) =>
      one.deletionTimestamp ||
      one.ownerReferences?.some((owner) => !all.some(({ uid }) => uid === owner.uid)) ||
      (one.kind === 'Namespace' && !(before[`serviceaccounts/${one.name}/default`] && before[`configmaps/${one.name}/kube-root-ca.crt`])) ||
      (one.kind === 'Deployment' && ownedBy(one)[0]?.spec.replicas !== one.spec.replicas) ||
      (one.kind === 'ReplicaSet' && ownedBy(one).length !== one.spec.replicas) ||
      (one.kind === 'Pod' && !one.spec.nodeName)
    deepStrictEqual(all.filter(hasWork), [])
    deepStrictEqual(await objects(), before)
    return { checkpoint, objects: before }
  })

async function resetAndCompare(saved) {
  await cluster.reset(saved.checkpoint)
  const found = await objects()
  const onlyIn = (a, b) => Object.keys(a).filter((key) => !(key in b))
  const [extra, missing] = [onlyIn(found, saved.objects), onlyIn(saved.objects, found)]
  if (extra.length + missing.length > 0) {
    const pods = await client.list('pods', { allNamespaces: true })
    const states = pods.map(({ metadata, status }) => [metadata.name, status.phase, metadata.deletionTimestamp])
    throw new Error(`The objects differ from the checkpoint's: ${JSON.stringify({ extra, missing, states })}`)
  }
  for (const key of Object.keys(found)) deepStrictEqual(found[key], saved.objects[key])
}

t.test('a deleted object returns between two newer ones', async (t) => {
  await cluster.apply(configMap('b'))
  const checkpoint = await cluster.checkpoint()
  await client.delete('cm/b')
  await cluster.apply([configMap('a'), configMap('c')])
  await cluster.reset(checkpoint)
  t.same(namesOf(await client.list('cm')), ['b', 'kube-root-ca.crt'])
})

t.test('a reset undoes a deletion that a controller is carrying out', async (t) => {
  const names = Array.from({ length: 40 }, (_, i) => `n${i}`)
  const contents = [deployment('web', 2), ...names.flatMap((name) => [configMap(name), widget(name)])]
  await cluster.apply([core('Namespace', 'team'), widgetCrd(), ...contents], { namespace: 'team' })
  const saved = await checkpointAtRest()
  for (const [ref, first] of Object.entries({ 'ns/team': 'cm/n0', 'crd/widgets.example.com': 'widget/n0' })) {
    await Promise.all([cluster.waitFor(first, 'delete', { namespace: 'team' }), client.delete(ref)])
    await t.resolves(resetAndCompare(saved), ref)
  }
})

const place = { name: fc.constantFrom('a', 'b', 'c'), namespace: fc.constantFrom('default', 'team') }
const type = fc.constantFrom(...Object.keys(makers))
const propagationPolicy = fc.constantFrom('Background', 'Foreground', 'Orphan')
const step = (weight, verb, fields = {}) => ({ weight, arbitrary: fc.record({ verb: fc.constant(verb), ...fields }) })
const anyStep = fc.oneof(
  step(8, 'apply', { type, n: fc.nat(2), ...place }),
  step(4, 'delete', { index: fc.nat(), propagationPolicy }),
  step(2, 'checkpoint'),
  step(3, 'reset', { index: fc.nat() }),
)

/** A request can meet a namespace or a definition that is absent or being deleted. */
function ignoreRefusal(error) {
  if (!['Forbidden', 'NotFound', 'MethodNotAllowed', 'UnknownResource'].includes(error.code)) throw error
}

const verbs = {
  async apply({ type, name, n, namespace }, { created }) {
    const needed = [...(namespace === 'team' ? [core('Namespace', namespace)] : []), ...(type === 'widgets' ? [widgetCrd()] : [])]
    created.push(...((await cluster.apply([...needed, makers[type](name, n)], { namespace }).catch(ignoreRefusal)) ?? []))
  },
  async delete({ index, propagationPolicy }, { created }) {
    if (created.length > 0) await client.delete(created[index % created.length], { propagationPolicy }).catch(ignoreRefusal)
  },
  checkpoint: async (_, { saved }) => saved.push(await checkpointAtRest()),
  reset: ({ index }, { saved }) => resetAndCompare(saved[index % saved.length]),
}

t.test('any sequence of changes, checkpoints and resets', async (t) => {
  const initial = { objects: await objects() }
  const property = fc.asyncProperty(fc.array(anyStep, { minLength: 25, maxLength: 40 }), async (steps) => {
    const state = { saved: [initial], created: [] }
    for (const one of steps) await verbs[one.verb](one, state)
    for (const one of state.saved.toReversed()) await resetAndCompare(one)
  })
  const [seed, numRuns] = [process.env.TROUPE_SEED ?? 1, process.env.TROUPE_RUNS ?? 3].map(Number)
  await t.resolves(fc.assert(property, { seed, numRuns, endOnFailure: true, includeErrorInReport: true }))
})
