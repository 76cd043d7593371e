/** The options and manifests that say how an operator runs. */
import t from 'tap'
import { renderChart } from '../../../src/finders/hunt/drivers/operator/helm.js'
import { checkOperatorOptions } from '../../../src/finders/hunt/operator/options.js'
import { operatorContainer, redirected } from '../../../src/finders/hunt/operator/pod-template.js'
import { planRelease } from '../../../src/finders/hunt/operator/release.js'
import { resolveSettings } from '../../../src/finders/hunt/options.js'

const settingsOf = (options) => resolveSettings({ workload: [], ...options })
const deployment = (name, containers = [{ name: 'main' }], replicas = 1) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name },
  spec: { replicas, template: { spec: { containers } } },
})

t.test('an option that would have no effect is refused by name', async (t) => {
  const command = ['operator']
  for (const [options, message] of [
    [{}, /name the operator/],
    [{ command, chart: 'c' }, /command cannot be used/],
    [{ command, values: ['v.yaml'] }, /values needs a chart/],
    [{ manifests: 'm', deployment: 'a/b', set: ['a=1'] }, /set needs a chart/],
    [{ command, namespace: 'a' }, /namespace needs/],
    [{ command, images: ['a.tar'] }, /images needs/],
    [{ chart: 'c', namespace: '--debug' }, /namespace must be/],
    [{ chart: 'c', serviceAccount: 'a' }, /serviceAccount applies only/],
    [{ chart: 'c', inCluster: true }, /inCluster applies only/],
    [{ chart: 'c', cluster: { runtime: 'process' } }, /sim or oci/],
    [{ chart: 'c', cluster: { nodes: 0 } }, /needs nodes/],
    [{ deployment: 'a/b', manifests: [] }, /deployment needs/],
  ])
    t.throws(() => checkOperatorOptions(settingsOf(options)), { code: 'InvalidOption', message })
})

t.test('the operator is one Deployment with a usable number of replicas', async (t) => {
  const plan = (options, objects) => planRelease(settingsOf({ chart: 'c', ...options }), [], objects)
  const two = [deployment('a'), deployment('b')]
  t.throws(() => plan({}, []), /no Deployment in the chart/)
  t.throws(() => plan({}, two), /several Deployments.*default\/a, default\/b/)
  t.throws(() => plan({ deployment: 'x/c' }, two), /no Deployment x\/c.*x\/a, x\/b/)
  t.throws(() => plan({}, [deployment('a', undefined, 0)]), /has 0 replicas/)
  t.match(plan({ deployment: 'x/b', replicas: 2 }, two), { namespace: 'x', replicas: 2, deployment: { metadata: { name: 'b' } } })
})

t.test('install hooks are ordered by weight, and other hooks are left out', async (t) => {
  const hook = (name, events, weight) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name, annotations: { 'helm.sh/hook': events, 'helm.sh/hook-weight': weight } },
  })
  const chart = [hook('a', 'pre-install', '10'), hook('b', 'pre-upgrade, pre-install', '-5'), hook('c', 'pre-delete'), deployment('d')]
  const { preInstall, objects, postInstall } = planRelease(settingsOf({ chart: 'c' }), [], chart)
  t.same(
    [preInstall, objects, postInstall].map((some) => some.map(({ metadata }) => metadata.name)),
    [['b', 'a'], ['d'], []],
  )
})

t.test("only the operator's container is redirected, whatever its own variables say", async (t) => {
  const own = deployment('a', [{ name: 'proxy' }, { name: 'manager', env: [{ name: 'KUBERNETES_SERVICE_PORT', value: '443' }] }])
  const changed = redirected(own, { port: 7, serviceIp: '10.0.0.9', env: {}, replicas: 1 })
  t.same(changed.spec.template.spec.containers[0], { name: 'proxy' })
  t.same(
    operatorContainer(changed)?.env?.filter(({ name }) => name.endsWith('PORT')),
    [{ name: 'KUBERNETES_SERVICE_PORT', value: '7' }],
  )
})

t.test('a chart that cannot be rendered is an error, with or without helm', (t) =>
  t.rejects(renderChart(settingsOf({ chart: './no-such-chart' }), 'v1.36.0', []), {
    message: /Cannot render the chart ".\/no-such-chart": (helm is not on the PATH|.*not found)/,
  }),
)
