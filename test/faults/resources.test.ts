/**
 * Chaos through `kubectl apply` on a live cluster: Chaos Mesh objects are injected and healed, and invalid ones are refused. It also covers
 * the CustomResourceDefinition support that this needs.
 */
import t from 'tap'
import type { Cluster } from '../../src/library/index.js'
import { type Api, apiOf, startCluster, until } from '../support/cluster.js'
import { noKubectl, run } from '../support/kubectl.js'

t.setTimeout(240_000)

const mesh = 'chaos-mesh.org/v1alpha1'
const base = `/apis/${mesh}/namespaces/default`
const scheduler = { pods: { 'kube-system': ['scheduler'] } }
const merge = { 'content-type': 'application/merge-patch+json' }

interface Condition {
  readonly type: string
  readonly status: string
  readonly message?: string
}

/** Returns an object's conditions as words: 'Selected' if True, and '-Selected' if False. */
async function conditions(api: Api, path: string): Promise<string[]> {
  const { body } = await api.request('GET', path)
  return ((body.status?.conditions ?? []) as Condition[]).map(({ type, status }) => (status === 'True' ? type : `-${type}`))
}

const become = (api: Api, path: string, ...wanted: string[]) =>
  until(`${path} is ${wanted.join(', ')}`, async () => {
    const found = await conditions(api, path)
    return wanted.every((one) => found.includes(one))
  })

async function isServed(api: Api, path: string, served: boolean): Promise<boolean> {
  return (await api.request('GET', path)).status === (served ? 200 : 404)
}

/** Reports whether the scheduler binds a new pod within the timeout. */
async function schedules(api: Api, name: string, timeoutMs: number): Promise<boolean> {
  const pods = '/api/v1/namespaces/default/pods'
  const spec = { containers: [{ name: 'c', image: 'web' }] }
  await until('the pod is made', async () => (await api.request('POST', pods, { metadata: { name }, spec })).status === 201)
  const bound = () => until('it is bound', async () => (await api.request('GET', `${pods}/${name}`)).body.spec.nodeName, timeoutMs)
  return bound().then(
    () => true,
    () => false,
  )
}

const restarts = async (cluster: Cluster, name: string) => (await cluster.actors()).find((one) => one.name === name)?.restarts ?? 0

t.test('chaos by kubectl apply', async (t) => {
  const cluster = await startCluster(t, { nodes: 1, runtime: 'sim', chaos: true })
  const api = apiOf(cluster.kubeconfig)
  t.teardown(async () => api.close())
  const create = (kind: string, plural: string, name: string, spec: object) =>
    api.request('POST', `${base}/${plural}`, { apiVersion: mesh, kind, metadata: { name }, spec })

  await t.test('with kubectl', { skip: noKubectl() }, async (t) => {
    const kubectl = async (args: string, input = '') => run(args.split(' '), { kubeconfig: cluster.kubeconfigPath, input })
    const manifest = (name: string, action: string, actor: string) => `
apiVersion: ${mesh}
kind: PodChaos
metadata: {name: ${name}}
spec: {action: ${action}, mode: all, selector: {pods: {kube-system: [${actor}]}}}
`
    t.match((await kubectl('api-resources --api-group=chaos-mesh.org -o name')).stdout, /networkchaos.*\n(.*\n)*podchaos/)
    t.match(await kubectl('apply -f -', manifest('freeze', 'pod-failure', 'scheduler')), { code: 0, stdout: /freeze created/ })
    t.match(await kubectl('wait --for=condition=AllInjected podchaos/freeze --timeout=30s'), { code: 0 })
    t.match((await kubectl('get podchaos')).stdout, /freeze +pod-failure +True +False/)
    t.notOk(await schedules(api, 'waits', 1_000), 'the scheduler is paused')
    t.match(await kubectl('delete podchaos freeze --timeout=30s'), { code: 0, stdout: /deleted/ })
    await until('the pod is bound', async () => (await api.request('GET', '/api/v1/namespaces/default/pods/waits')).body.spec.nodeName)
    t.match(await kubectl('apply -f -', manifest('bad', 'pod-explode', 'scheduler')), {
      code: 1,
      stderr: /spec.action: Unsupported value: "pod-explode": supported values: "pod-kill", "pod-failure", "container-kill"/,
    })
    t.match(await kubectl('apply -f -', manifest('nobody', 'pod-kill', 'etcd')), { code: 0 })
    await become(api, `${base}/podchaos/nobody`, '-Selected', '-AllInjected')
    t.match((await kubectl('describe podchaos nobody')).stdout, /"etcd", which matches no actor; available actors: store-1,/)
    t.match(await kubectl('delete podchaos nobody --timeout=30s'), { code: 0 })
  })

  await t.test('a one-shot fault is not repeated when its object changes', async (t) => {
    const before = await restarts(cluster, 'job-controller')
    t.equal(
      (await create('PodChaos', 'podchaos', 'kill', { action: 'pod-kill', mode: 'one', selector: { pods: { x: ['job-controller'] } } }))
        .status,
      201,
    )
    await become(api, `${base}/podchaos/kill`, 'Selected', 'AllInjected', 'AllRecovered')
    await api.request('PATCH', `${base}/podchaos/kill`, { metadata: { labels: { seen: 'yes' } } }, merge)
    await until('it runs again', async () => (await restarts(cluster, 'job-controller')) > before)
    t.equal(await restarts(cluster, 'job-controller'), before + 1)
  })

  await t.test('each kind is injected, and healed when its object is deleted', async (t) => {
    const store = { pods: { x: ['store-1'] } }
    const others = { selector: { pods: { x: ['store-2', 'store-3'] } }, mode: 'all' }
    const objects: [string, string, object][] = [
      ['NetworkChaos', 'networkchaos', { action: 'partition', mode: 'all', selector: store, direction: 'both', target: others }],
      ['IOChaos', 'iochaos', { action: 'latency', mode: 'all', selector: store, delay: '20ms' }],
      ['TimeChaos', 'timechaos', { mode: 'all', selector: store, timeOffset: '-10m' }],
      ['StressChaos', 'stresschaos', { mode: 'all', selector: store, stressors: { cpu: { workers: 1, load: 50 } } }],
      ['HTTPChaos', 'httpchaos', { target: 'Request', mode: 'all', selector: store, method: 'DELETE', delay: '1ms' }],
      [
        'Schedule',
        'schedules',
        { schedule: '@every 60s', type: 'PodChaos', podChaos: { action: 'pod-failure', mode: 'all', selector: scheduler, duration: '1s' } },
      ],
      [
        'Workflow',
        'workflows',
        {
          entry: 'all',
          templates: [
            { name: 'all', templateType: 'Serial', children: ['first', 'rest'] },
            {
              name: 'first',
              templateType: 'TimeChaos',
              deadline: '60s',
              timeChaos: { mode: 'all', selector: scheduler, timeOffset: '1m' },
            },
            { name: 'rest', templateType: 'Suspend', deadline: '1s' },
          ],
        },
      ],
    ]
    for (const [kind, plural, spec] of objects) {
      const path = `${base}/${plural}/x`
      t.match(await create(kind, plural, 'x', spec), { status: 201 }, kind)
      await become(api, path, 'Selected', 'AllInjected', '-AllRecovered')
      t.match((await api.request('GET', path)).body.metadata.finalizers, ['chaos-mesh/records'])
      await api.request('DELETE', path)
      await until(`${kind} is gone`, () => isServed(api, path, false))
    }
    t.ok(await schedules(api, 'afterwards', 120_000), 'all faults are healed')
  })

  await t.test('a duration ends a fault, pausing heals it, and resuming injects it again', async () => {
    await create('TimeChaos', 'timechaos', 'short', { mode: 'all', selector: scheduler, timeOffset: '1h', duration: '300ms' })
    await become(api, `${base}/timechaos/short`, '-AllInjected', 'AllRecovered')
    const path = `${base}/podchaos/paused`
    await create('PodChaos', 'podchaos', 'paused', { action: 'pod-failure', mode: 'all', selector: scheduler })
    await become(api, path, 'AllInjected', '-Paused')
    const pause = (value: string | null) =>
      api.request('PATCH', path, { metadata: { annotations: { 'experiment.chaos-mesh.org/pause': value } } }, merge)
    await pause('true')
    await become(api, path, '-AllInjected', 'AllRecovered', 'Paused')
    await pause(null)
    await become(api, path, 'AllInjected', '-Paused')
    await api.request('PATCH', path, { spec: { selector: { pods: { 'kube-system': ['job-controller'] } } } }, merge)
    await until('the new spec is carried out', async () => {
      const { body } = await api.request('GET', path)
      return (body.status.experiment.containerRecords as { id: string }[]).some(({ id }) => id === 'job-controller')
    })
    await api.request('DELETE', path)
    await until('it is gone', () => isServed(api, path, false))
  })

  await t.test('a ChaosPlan gets a verdict', async (t) => {
    const plans = '/apis/troupe.dev/v1alpha1/namespaces/default/chaosplans'
    const spec = { duration: '1s', steps: [{ at: '200ms', fault: { type: 'kill', actors: 'store-*', pick: 'leader' } }] }
    const made = await api.request('POST', plans, {
      apiVersion: 'troupe.dev/v1alpha1',
      kind: 'ChaosPlan',
      metadata: { name: 'leader' },
      spec,
    })
    t.equal(made.status, 201, made.text)
    const { body } = await until('it is judged', async () => {
      const answer = await api.request('GET', `${plans}/leader`)
      return answer.body.status?.verdict && answer
    })
    t.match(body.status.verdict, { outcome: 'passed', lost: 0, deaths: 1 })
    t.ok(body.status.verdict.acknowledged > 0)
  })

  await t.test('any CustomResourceDefinition is served', async (t) => {
    const definitions = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
    const text = { type: 'string' }
    const schema = {
      type: 'object',
      properties: {
        spec: {
          type: 'object',
          required: ['size'],
          properties: { size: { type: 'integer', minimum: 1 }, colour: { ...text, default: 'red' }, tags: { type: 'array', items: text } },
        },
        status: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
      },
    }
    const names = { kind: 'Widget', plural: 'widgets' }
    const version = { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: schema }, subresources: { status: {} } }
    const definition = {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: 'widgets.example.com' },
      spec: { group: 'example.com', scope: 'Namespaced', names, versions: [version, { ...version, name: 'v2', storage: false }] },
    }
    const widgets = '/apis/example.com/v1/namespaces/default/widgets'
    t.equal((await api.request('GET', widgets)).status, 404)
    t.match(await api.request('POST', definitions, definition), { status: 201 })
    await until('it is established', async () => (await conditions(api, `${definitions}/widgets.example.com`)).includes('Established'))
    const widget = {
      apiVersion: 'example.com/v1',
      kind: 'Widget',
      metadata: { name: 'a' },
      spec: { size: 3, unknown: true },
      status: { x: 1 },
    }
    t.match(await api.request('POST', widgets, { ...widget, spec: { size: 0 } }), {
      status: 422,
      body: { message: /spec.size: Invalid value: 0: spec.size in body should be greater than or equal to 1/ },
    })
    const made = await api.request('POST', widgets, widget)
    t.equal(made.status, 201)
    t.strictSame(made.body.spec, { size: 3, colour: 'red' }, 'defaulted and pruned')
    t.equal(made.body.status, undefined, 'status is not written through the main resource')
    const zero = await api.request('PATCH', `${widgets}/a`, { spec: { colour: '' } }, merge)
    t.match(zero.body, { spec: { colour: '' }, metadata: { generation: 2 } }, 'a zero value is kept')
    t.match((await api.request('PATCH', `${widgets}/a/status`, { status: { x: 2 } }, merge)).body, {
      status: { x: 2 },
      metadata: { generation: 2 },
    })
    t.match((await api.request('GET', `${widgets.replace('/v1/', '/v2/')}/a`)).body, { apiVersion: 'example.com/v2', spec: { size: 3 } })

    await cluster.kill('apiserver')
    const again = await until('it is served by the next API server', async () => {
      const { status, body } = await api.request('GET', `${widgets}/a`)
      return status === 200 && body
    })
    t.match(again, { spec: { size: 3 }, status: { x: 2 } })
    await api.request('DELETE', `${definitions}/widgets.example.com`)
    await until('it is served no more', () => isServed(api, widgets, false))
    await api.request('POST', definitions, definition)
    await until('it is served again', () => isServed(api, widgets, true))
    await until('without its objects', async () => (await api.request('GET', widgets)).body.items.length === 0)
  })

  t.equal(cluster.state, 'running')
})
