/** The advice that a hunt prints when the API refuses a pod, or when the operator works only inside a pod. */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import t from 'tap'
import { inClusterAdvice } from '../../../src/finders/hunt/connection-errors.js'
import { refusedPods } from '../../../src/finders/hunt/refused-pods.js'
import { hunt } from '../../../src/library/hunt.js'
import { base, operators } from './fixtures.js'

t.setTimeout(300_000)
const adviceFor = (line, { operator = {}, settings = {}, hasExited = true } = {}) =>
  inClusterAdvice({ settings, operator: { output: [line], ...operator } }, hasExited)
const noNamespace = 'unable to find leader election namespace: not running in-cluster, please specify LeaderElectionNamespace'

t.test('the errors of client libraries outside a pod get the advice --in-cluster', async (t) => {
  for (const line of [
    'unable to load in-cluster configuration, KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT must be defined',
    'kubernetes.config.config_exception.ConfigException: Service host/port is not set.',
    '\tat io.kubernetes.client.util.ClientBuilder.cluster(ClientBuilder.java:247)',
    'Error: failed to read an incluster environment variable: environment variable not found',
    'Error: ReadEnvironmentVariable(NotPresent)',
    "  input: 'https://undefined:undefined/api/v1/pods'",
  ]) {
    t.match(adviceFor(line), /Add --in-cluster/, line)
    t.equal(adviceFor(line, { operator: { hasWatched: true } }), undefined, 'it fell back to the kubeconfig')
    for (const settings of [{ inCluster: true }, { chart: 'c' }]) t.equal(adviceFor(line, { settings }), undefined)
  }
  for (const line of [noNamespace, "ENOENT: no such file or directory, open '/var/run/secrets/kubernetes.io/serviceaccount/namespace'"]) {
    t.match(adviceFor(line, { operator: { hasWatched: true } }), /Add --in-cluster/, line)
    t.equal(adviceFor(line, { operator: { hasWatched: true }, hasExited: false }), undefined)
  }
  t.equal(adviceFor('panic: assignment to entry in nil map'), undefined)
})

t.test('an operator that exits because it is not in a pod gets the advice --in-cluster', (t) =>
  t.rejects(hunt({ ...base, command: ['sh', '-c', 'echo "Service host/port is not set." >&2; seq 30 >&2; exit 1'] }), {
    code: 'OperatorFailed',
    message: /exited with code 1.*\n.*Add --in-cluster/,
  }),
)

t.test('a refusal counts only while its pod is still wanted', async (t) => {
  const event = (reason, resourceVersion) => {
    const type = reason === 'FailedCreate' ? 'Warning' : 'Normal'
    return { apiVersion: 'v1', kind: 'Event', metadata: { resourceVersion }, type, reason, involvedObject: { uid: 'a' }, message: 'no' }
  }
  const set = (uid, replicas) => ({ kind: 'StatefulSet', metadata: { uid, name: 'db', namespace: 'default' }, spec: { replicas } })
  const linesFor = (...objects) =>
    refusedPods({ observer: { objects: () => [event('FailedCreate', '10'), ...objects], secrets: { mask: String } } })
  t.same(linesFor(set('a', 1), event('SuccessfulCreate', '9')), ['StatefulSet default/db cannot create its pods: no'])
  t.same([linesFor(set('a', 1), event('SuccessfulCreate', '11')), linesFor(set('a', 0)), linesFor(set('b', 1))], [[], [], []])
})

t.test('refused pods are named in the progress and in the error', async (t) => {
  const labels = { app: 'web' }
  const template = (spec = {}) => ({ metadata: { labels }, spec: { containers: [{ name: 'web', image: 'web' }], ...spec } })
  const object = (apiVersion, kind, namespace, fields) => ({ apiVersion, kind, metadata: { name: 'web', namespace }, ...fields })
  const selector = { matchLabels: labels }
  const manifests = [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'strict', labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } } },
    object('v1', 'ResourceQuota', 'kube-public', { spec: { hard: { pods: '0' } } }),
  ]
  const apply = [
    object('apps/v1', 'Deployment', 'strict', { spec: { selector, template: template() } }),
    object('apps/v1', 'DaemonSet', 'default', { spec: { selector, template: template({ serviceAccountName: 'absent' }) } }),
    object('batch/v1', 'Job', 'kube-public', { spec: { template: template({ restartPolicy: 'Never' }) } }),
  ]
  const pod = { ...template({ serviceAccountName: 'forgotten' }), metadata: { name: 'own' } }
  const script = `const { kube, watch } = await import('${pathToFileURL(join(operators, 'controller.mjs'))}')
    watch('/apis/apps/v1/deployments', () => kube('POST', '/api/v1/namespaces/default/pods', ${JSON.stringify(pod)}).catch(() => {}))`
  const notices = []
  const error = await hunt({
    ...base,
    manifests,
    command: [process.execPath, '--input-type=module', '-e', script],
    workload: [{ apply }, { wait: 'configmap/never', for: 'exists', timeout: '8s' }],
    onProgress: ({ notice }) => notices.push(notice),
  }).catch((thrown) => thrown)
  for (const refusal of [
    /Deployment strict\/web cannot create its pods: .*violates PodSecurity/,
    /DaemonSet default\/web cannot create its pods: .*serviceaccount "absent" not found/,
    /Job kube-public\/web cannot create its pods: .*exceeded quota/,
    /Refused: .*create pods own .*serviceaccount "forgotten" not found/,
  ]) {
    t.match(error.message, refusal)
    t.equal(notices.filter((one) => refusal.test(one)).length, 1, `one notice of ${refusal}`)
  }
})
