/**
 * Conformance tests for Services that Pods reach by DNS name, cluster IP and node port. Each test is named after the upstream test that it
 * follows.
 */
import t, { type Test } from 'tap'
import { until } from '../../support/cluster.js'
import { http, local, makeService, namespace, settledName } from '../../support/pod-names.js'
import { answers, isRoot, type Loose, podsPath, type RealPods, serve, startRealPods, webServer } from '../../support/real-pods.js'

t.setTimeout(600_000)

const deployments = '/apis/apps/v1/namespaces/default/deployments'
const mergePatch = 'application/merge-patch+json'

interface Harness extends RealPods {
  /** The Pod that sends the requests. */
  readonly client: Loose
  /** The names of the backend Deployment's three Pods, which the test Services select. */
  readonly backends: readonly string[]
  /** The nodes' internal IP addresses. */
  readonly nodes: readonly string[]
}

const selector = { app: 'backend' }

async function startHarness(pods: RealPods): Promise<Harness> {
  const template = { metadata: { labels: selector }, spec: { terminationGracePeriodSeconds: 1, containers: [webServer] } }
  await pods.must(201, 'POST', deployments, {
    metadata: { name: 'backend' },
    spec: { replicas: 3, selector: { matchLabels: selector }, template },
  })
  const client = await serve(pods, 'client')
  await until('three backends', async () => (await pods.must(200, 'GET', `${deployments}/backend`)).status.readyReplicas === 3)
  const backends = (await pods.must(200, 'GET', `${podsPath}?labelSelector=app%3Dbackend`)).items.map(
    ({ metadata }: Loose) => metadata.name,
  )
  const { items } = await pods.must(200, 'GET', '/api/v1/nodes')
  const nodes = items.map(({ status }: Loose) => status.addresses.find((one: Loose) => one.type === 'InternalIP').address)
  return { ...pods, client, backends, nodes }
}

/** Merge-patches a Service's spec. `null` removes a field. */
const change = ({ must }: Harness, name: string, spec: Loose): Promise<Loose> =>
  must(200, 'PATCH', `${namespace}/services/${name}`, { spec }, mergePatch)

/** Checks that a Service reaches all backends by name, by cluster IP and, if it has a node port, through every node. */
async function isReached(t: Test, harness: Harness, { metadata, spec }: Loose): Promise<void> {
  const [{ port, nodePort }] = spec.ports
  const places = [
    { ip: metadata.name, port },
    { ip: spec.clusterIP, port },
    ...(nodePort ? harness.nodes.map((ip) => ({ ip, port: nodePort })) : []),
  ]
  for (const to of places) t.ok(await answers(harness, harness.client, to, [...harness.backends]), `${to.ip}:${to.port}`)
}

/** Returns whether 12 consecutive connections from the client all reach the same backend. */
async function isFaithful({ api, client, backends }: Harness, ip: string, port: number): Promise<boolean> {
  const query = new URLSearchParams({ host: ip, port: String(port), request: 'hostname', tries: '12' })
  const { body } = await api.request('GET', `${podsPath}/${client.metadata.name}:8080/proxy/dial?${query}`)
  const { responses = [], errors } = body
  return !errors && responses.length === 12 && new Set(responses).size === 1 && backends.includes(responses[0])
}

/** Checks ClientIP session affinity. With `switches`, also turns affinity off and on again. */
async function keepsClients(t: Test, harness: Harness, name: string, type: string, switches: boolean): Promise<void> {
  const { spec } = await makeService(harness, name, { type, selector, ports: [http], sessionAffinity: 'ClientIP' })
  const [{ port, nodePort }] = spec.ports
  const places = type === 'NodePort' ? harness.nodes.map((ip) => ({ ip, port: nodePort })) : [{ ip: name, port }]
  const keeps = async (what: string) => {
    for (const to of [...places, { ip: spec.clusterIP, port }])
      t.ok(await until(`${to.ip}:${to.port} ${what}`, () => isFaithful(harness, to.ip, to.port)), `${to.ip}:${to.port} ${what}`)
  }
  await keeps('leads to one')
  if (!switches) return
  await isReached(t, harness, await change(harness, name, { sessionAffinity: 'None' }))
  await change(harness, name, { sessionAffinity: 'ClientIP' })
  await keeps('leads to one again')
}

/** Changes a Service of this type to ExternalName. Checks that it loses its cluster IP and resolves to the target Service. */
async function becomesAlias(t: Test, harness: Harness, name: string, type: string): Promise<void> {
  const target = await makeService(harness, `${name}-target`, { selector, ports: [http] })
  const before = await makeService(harness, name, { type, selector, ports: [http] })
  t.ok(await settledName(harness, harness.client, `${name}.default.${local}`, before.spec.clusterIP))
  const alias = { type: 'ExternalName', externalName: `${name}-target.default.${local}`, clusterIP: null, clusterIPs: null }
  const { spec } = await change(harness, name, type === 'NodePort' ? { ...alias, ports: null } : alias)
  t.notOk(spec.clusterIP)
  t.ok(await settledName(harness, harness.client, `${name}.default.${local}`, target.spec.clusterIP))
  if (type !== 'NodePort') return
  const { nodePort } = before.spec.ports[0]
  t.ok(await makeService(harness, `${name}-heir`, { type, selector, ports: [{ ...http, nodePort }] }), 'the node port is released')
}

/** Changes an ExternalName Service to this type. Checks that it gets a cluster IP and reaches the backends. */
async function becomesService(t: Test, harness: Harness, name: string, type: string): Promise<void> {
  const before = await makeService(harness, name, { type: 'ExternalName', externalName: 'example.com' })
  t.notOk(before.spec.clusterIP)
  const after = await change(harness, name, { type, externalName: null, selector, ports: [http] })
  t.ok(after.spec.clusterIP)
  await isReached(t, harness, after)
}

const tests: Readonly<Record<string, (t: Test, harness: Harness) => Promise<void>>> = {
  'Service, change type, ClusterIP to ExternalName': (t, harness) => becomesAlias(t, harness, 'from-cluster', 'ClusterIP'),
  'Service, change type, NodePort to ExternalName': (t, harness) => becomesAlias(t, harness, 'from-nodes', 'NodePort'),
  'Service, change type, ExternalName to ClusterIP': (t, harness) => becomesService(t, harness, 'to-cluster', 'ClusterIP'),
  'Service, change type, ExternalName to NodePort': (t, harness) => becomesService(t, harness, 'to-nodes', 'NodePort'),
  'Service, NodePort Service': async (t, harness) =>
    isReached(t, harness, await makeService(harness, 'on-nodes', { type: 'NodePort', selector, ports: [http] })),
  'Service, ClusterIP type, session affinity to ClientIP': (t, harness) => keepsClients(t, harness, 'faithful', 'ClusterIP', false),
  'Service, ClusterIP type, session affinity to None': (t, harness) => keepsClients(t, harness, 'fickle', 'ClusterIP', true),
  'Service, NodePort type, session affinity to ClientIP': (t, harness) => keepsClients(t, harness, 'faithful-nodes', 'NodePort', false),
  'Service, NodePort type, session affinity to None': (t, harness) => keepsClients(t, harness, 'fickle-nodes', 'NodePort', true),
  'Kubectl, guestbook application': async (t, harness) => {
    const start = async (name: string, replicas: number, args: string[], port: number) => {
      const labels = { app: name }
      const container = {
        name: 'c',
        image: 'agnhost',
        args: ['guestbook', ...args, `--http-port=${port}`],
        ports: [{ containerPort: port }],
      }
      const template = { metadata: { labels }, spec: { terminationGracePeriodSeconds: 1, containers: [container] } }
      await makeService(harness, name, { selector: labels, ports: [{ port: port === 6379 ? port : 80, targetPort: port }] })
      await harness.must(201, 'POST', deployments, { metadata: { name }, spec: { replicas, selector: { matchLabels: labels }, template } })
    }
    await start('frontend', 3, ['--backend-port=6379'], 8080)
    await start('agnhost-primary', 1, [], 6379)
    await start('agnhost-replica', 2, ['--replicaof=agnhost-primary'], 6379)
    const says = (query: string, answer: string) =>
      until(
        query,
        async () => (await harness.api.request('GET', `${namespace}/services/frontend/proxy/guestbook?${query}`)).text === answer,
      )
    const entry = 'key=messages&value='
    t.ok(await says(`cmd=get&${entry}`, '{"data":""}'))
    t.ok(await says(`cmd=set&${entry}TestEntry`, '{"message":"Updated"}'))
    t.ok(await says(`cmd=get&${entry}`, '{"data":"TestEntry"}'))
  },
}

t.test('services', async (t) => {
  const pods = await startRealPods(t, 2)
  if (!pods.hasNamespaces || !isRoot) {
    t.plan(0, 'containers have no files of their own here, or Services no ports below 1024')
    return
  }
  const harness = await startHarness(pods)
  t.jobs = 5
  await Promise.all(Object.entries(tests).map(([title, run]) => t.test(title, { buffered: true }, (t) => run(t, harness))))
})
