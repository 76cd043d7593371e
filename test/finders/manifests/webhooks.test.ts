/**
 * A lockout happens when an admission webhook must admit its own pods: once they are all gone, no new pod can be created. These tests show
 * that the check finds lockouts, and passes similar webhooks that are safe. `found` lists each finding as "RULE OBJECT-NAME".
 */
import t from 'tap'
import { formatExplanation } from '../../../src/kubernetes/why/format.js'
import { affinity, budget, object, service, workload } from './objects.js'
import { rehearse } from './rehearse.js'

/** Returns a webhook configuration for the creation of pods, and the workload and Service that serve the webhook. */
function served(name, { type = 'Mutating', rule = {}, pods = {}, namespace = 'default', annotations = {}, ...rest } = {}) {
  const webhook = {
    name: `${name}.example.com`,
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
    clientConfig: { service: { name, namespace, port: 80 } },
    rules: [{ operations: ['CREATE'], apiGroups: [''], apiVersions: ['v1'], resources: ['pods'], ...rule }],
    ...rest,
  }
  return [
    workload(name, { ...pods, metadata: { namespace } }),
    { ...service(name), metadata: { name, namespace } },
    object('admissionregistration.k8s.io/v1', `${type}WebhookConfiguration`, name, { webhooks: [webhook] }, { annotations }),
  ]
}
const notIn = (key, value) => ({ matchExpressions: [{ key, operator: 'NotIn', values: [value] }] })
const when = (expression) => ({ matchConditions: [{ name: 'c', expression }] })
const lockouts = (all) => all.flatMap((one) => /^webhook-lockout (.*)/.exec(one)?.[1] ?? [])

t.test('a drain locks out a webhook that has a single pod', async (t) => {
  const { found, findings } = await rehearse(
    [
      ...served('all', { type: 'Validating', rule: { operations: ['*'], apiGroups: ['*'], resources: ['*/*'] } }),
      ...served('binding', { rule: { resources: ['pods/binding'] } }),
      ...served('condition', when('request.namespace != "kube-system"')),
      ...served('set', { pods: { kind: 'StatefulSet' }, namespaceSelector: notIn('kubernetes.io/metadata.name', 'kube-system') }),
      workload('bystander'),
    ],
    { steps: ['drain', 'validate'] },
  )
  t.same(
    found,
    ['all', 'binding', 'condition', 'set'].map((name) => `webhook-lockout ${name}`),
  )
  for (const { why, location } of findings)
    t.match([formatExplanation(why), location.file], [/failed calling webhook.*no endpoints/s, 'app.yaml'])
})

t.test('a webhook that exempts its pods is not reported', async (t) => {
  const { found, noted } = await rehearse(
    [
      ...served('ignore', { failurePolicy: 'Ignore' }),
      ...served('object', { objectSelector: notIn('app', 'object') }),
      ...served('opt-in', { namespaceSelector: { matchLabels: { inject: 'true' } } }),
      ...served('condition', when('!(object.metadata.labels.app in ["condition", "object"])')),
      ...served('user', when('!request.userInfo.username.startsWith("system:serviceaccount:kube-system:")')),
      ...served('scope', { rule: { resources: ['*'], scope: 'Cluster' } }),
      ...served('update', { rule: { operations: ['UPDATE'] } }),
      ...served('outside', { clientConfig: { url: 'https://example.com' } }),
    ],
    { steps: ['drain'] },
  )
  t.same([found, lockouts(noted)], [[], []])
})

t.test('a webhook with several replicas is locked out if a step removes them all [filter: surviving-webhook]', async (t) => {
  const container = { readinessProbe: { tcpSocket: { port: 1 }, initialDelaySeconds: 60 } }
  const { findings, noted } = await rehearse([
    ...served('early', { pods: { replicas: 2 }, annotations: { 'helm.sh/hook': 'pre-install' } }),
    ...served('recreate', { pods: { replicas: 2, strategy: { type: 'Recreate' } } }),
    ...served('slow', { pods: { replicas: 2, container } }),
    ...[...served('safe', { pods: { replicas: 2, container, pod: affinity('podAntiAffinity', 'safe') } }), budget('safe')],
  ])
  const steps = findings.flatMap(({ rule, object, replay }) => (rule === 'webhook-lockout' ? `${object.name} ${replay.steps}` : []))
  t.same(steps.sort(), ['early install', 'recreate restart', 'slow drain'])
  t.same(lockouts(noted), ['safe'])
})

t.test('a namespaceSelector causes a finding only if the input defines the Namespace [filter: unknown-namespace-labels]', async (t) => {
  const { found, noted } = await rehearse(
    [
      object('v1', 'Namespace', 'labelled', {}, { labels: { webhooks: 'off' } }),
      object('v1', 'Namespace', 'plain'),
      ...['labelled', 'plain', 'unknown'].flatMap((name) => served(name, { namespace: name, namespaceSelector: notIn('webhooks', 'off') })),
    ],
    { steps: ['stop-node'] },
  )
  t.same([found, lockouts(noted)], [['webhook-lockout plain'], ['unknown']])
})

t.test('an upgrade can repair a webhook, and a malformed one is only refused', async (t) => {
  const upgradeTo = [...served('mended', { failurePolicy: 'Ignore' }), ...served('bad', { namespaceSelector: { matchExpressions: 3 } })]
  const { found, noted, notChecked } = await rehearse(served('mended'), { upgradeTo, steps: ['drain', 'validate'] })
  t.same([found, lockouts(noted)], [['refused bad'], []])
  t.match(notChecked.join(), /webhook bad.example.com.*refuses its configuration/)
})

t.test("two webhooks that block each other's pods are both locked out", async (t) => {
  const exempt = (name, more?) => served(name, { objectSelector: notIn('app', name), ...more })
  const check = async (other) => {
    const { found, noted } = await rehearse([...exempt('a'), ...other], { steps: ['drain'] })
    return [found, lockouts(noted)]
  }
  t.same(await check([...exempt('b'), ...served('bystander', when('false'))]), [['webhook-lockout a', 'webhook-lockout b'], []])
  t.same(await check(exempt('b', { pods: { replicas: 2 } })), [[], ['a', 'b']])
  t.same(await check(exempt('b', when('object.metadata.labels.app != "a"'))), [[], []], 'one comes back, and then admits the other')
})
