/** The PodSecurity admission plugin: enforcement, warnings and exemptions. */
import t from 'tap'
import { privilegedPolicy } from '../../../src/kubernetes/api/pod-security/policy.js'
import type { Attributes } from '../../../src/kubernetes/apiserver/admission/attributes.js'
import type { AdmissionContext } from '../../../src/kubernetes/apiserver/admission/plugin.js'
import { createPodSecurity } from '../../../src/kubernetes/apiserver/admission/pod-security.js'
import { createResourceHarness, type Loose, patchHeaders, type ResourceHarness } from '../../support/resource-harness.js'

const label = (name: string): string => `pod-security.kubernetes.io/${name}`
const labels = (given: Record<string, string>) => Object.fromEntries(Object.entries(given).map(([name, value]) => [label(name), value]))

async function harnessWith(given: Record<string, string>): Promise<ResourceHarness> {
  const harness = await createResourceHarness()
  await harness.must(201, 'POST', '/api/v1/namespaces', { metadata: { name: 'n', labels: labels(given) } })
  await harness.must(201, 'POST', '/api/v1/namespaces/n/serviceaccounts', { metadata: { name: 'default' } })
  return harness
}

const pods = '/api/v1/namespaces/n/pods'
const pod = (name: string, spec: object = {}, container: object = {}) => ({
  metadata: { name },
  spec: { containers: [{ name: 'c', image: 'i', ...container }], ...spec },
})

t.test('the enforce level rejects a Pod, and the warn level only warns', async (t) => {
  const harness = await harnessWith({ enforce: 'baseline', 'enforce-version': 'v1.30', warn: 'restricted' })
  const refused = await harness.must(403, 'POST', pods, pod('p', { hostPID: true }))
  t.equal(refused.message, 'pods "p" is forbidden: violates PodSecurity "baseline:v1.30": host namespaces (hostPID=true)')
  t.match(refused, { reason: 'Forbidden', details: { name: 'p', kind: 'pods' } })
  const { code, warnings } = await harness.ask('POST', pods, pod('p'))
  t.equal(code, 201)
  t.strictSame(warnings, [
    'would violate PodSecurity "restricted:latest": allowPrivilegeEscalation != false (container "c" must set securityContext.allowPrivilegeEscalation=false), unrestricted capabilities (container "c" must set securityContext.capabilities.drop=["ALL"]), runAsNonRoot != true (pod or container "c" must set securityContext.runAsNonRoot=true), seccompProfile (pod or container "c" must set securityContext.seccompProfile.type to "RuntimeDefault" or "Localhost")',
  ])
  t.strictSame(
    (await harness.ask('PATCH', `${pods}/p`, { metadata: { labels: { a: 'b' } } }, patchHeaders('merge'))).warnings,
    [],
    'an update without a new image is not checked',
  )
  const debug = { spec: { ephemeralContainers: [{ name: 'd', image: 'i', securityContext: { privileged: true } }] } }
  t.match(
    (await harness.must(403, 'PATCH', `${pods}/p/ephemeralcontainers`, debug, patchHeaders('strategic'))).message,
    /violates PodSecurity "baseline:v1\.30": privileged \(container "d"/,
  )
  await harness.must(201, 'POST', '/api/v1/namespaces/default/serviceaccounts', { metadata: { name: 'default' } })
  await harness.must(201, 'POST', '/api/v1/namespaces/default/pods', pod('p', { hostPID: true }))
})

t.test('Pod templates get warnings and are never rejected', async (t) => {
  const harness = await harnessWith({ enforce: 'baseline' })
  const template = { metadata: { labels: { a: 'b' } }, spec: pod('', { hostNetwork: true }).spec }
  const deployment = { metadata: { name: 'd' }, spec: { selector: { matchLabels: { a: 'b' } }, template } }
  const { code, warnings } = await harness.ask('POST', '/apis/apps/v1/namespaces/n/deployments', deployment)
  t.equal(code, 201)
  t.strictSame(warnings, ['would violate PodSecurity "baseline:latest": host namespaces (hostNetwork=true)'])
  const job = { spec: { template: { spec: { ...template.spec, restartPolicy: 'Never' } } } }
  const cron = { metadata: { name: 'c' }, spec: { schedule: '* * * * *', jobTemplate: job } }
  t.match((await harness.ask('POST', '/apis/batch/v1/namespaces/n/cronjobs', cron)).warnings, [/hostNetwork=true/])
})

t.test('invalid labels are rejected, and a stricter level warns about existing Pods', async (t) => {
  const harness = await harnessWith({})
  for (const name of ['b', 'a']) await harness.must(201, 'POST', pods, pod(name, { hostPID: true }))
  await harness.must(201, 'POST', pods, pod('c', {}, { ports: [{ containerPort: 80, hostPort: 80 }] }))
  const label = (code: number, given: Record<string, string>): Promise<Loose> =>
    harness.ask('PATCH', '/api/v1/namespaces/n', { metadata: { labels: labels(given) } }, patchHeaders('merge')).then((response) => {
      t.equal(response.code, code)
      return response
    })
  t.equal(
    (await label(422, { enforce: 'none' })).body.message,
    'Namespace "n" is invalid: metadata.labels[pod-security.kubernetes.io/enforce]: Invalid value: "none": must be one of privileged, baseline, restricted',
  )
  t.strictSame((await label(200, { enforce: 'baseline' })).warnings, [
    'existing pods in namespace "n" violate the new PodSecurity enforce level "baseline:latest"',
    'a (and 1 other pod): host namespaces',
    'c: hostPort',
  ])
  t.strictSame((await label(200, { enforce: 'privileged' })).warnings, [])
})

t.test('namespaces, users and runtime classes can be exempt', async (t) => {
  const defaults = { ...privilegedPolicy, enforce: { level: 'baseline', version: 'latest' } as const }
  const exemptions = { namespaces: ['free'], usernames: ['root'], runtimeClasses: ['sandbox'] }
  const plugin = createPodSecurity({ defaults, exemptions })
  const harness = { gates: {}, lookup: { get: () => ({ metadata: {} }), refresh: async () => {} } } as unknown as AdmissionContext
  const admit = async (namespace: string, user: string, spec: object = {}): Promise<string> => {
    const object = { ...pod('p', { hostIPC: true, ...spec }), apiVersion: 'v1', kind: 'Pod' }
    const kind = { group: '', plural: 'pods', kind: 'Pod' }
    const attributes = { operation: 'CREATE', kind, subresource: '', namespace, name: 'p', object, user: { name: user }, warn() {} }
    try {
      await plugin.validate?.(attributes as unknown as Attributes, harness)
      return 'let in'
    } catch (error) {
      return (error as Error).message
    }
  }
  t.match(await admit('n', 'me'), /violates PodSecurity "baseline:latest"/)
  t.equal(await admit('free', 'me'), 'let in')
  t.equal(await admit('n', 'root'), 'let in')
  t.equal(await admit('n', 'me', { runtimeClassName: 'sandbox' }), 'let in')
})

t.test('audit events record the enforced level, violations of the audit level, and exemptions', async (t) => {
  const plugin = createPodSecurity({ exemptions: { namespaces: ['free'], usernames: ['root'], runtimeClasses: ['sandbox'] } })
  const annotationsOf = async (levels, { namespace = 'n', user = 'me', spec = {}, plural = 'pods' } = {}) => {
    const context = { gates: {}, lookup: { get: () => ({ metadata: { labels: labels(levels) } }) } }
    const object = plural === 'pods' ? pod('p', spec) : { template: pod('p', spec) }
    const kind = { group: '', plural, kind: plural === 'pods' ? 'Pod' : 'PodTemplate' }
    const annotations = {}
    const annotate = (key, value) => Object.assign(annotations, { [key]: value })
    const attributes = { operation: 'CREATE', kind, subresource: '', namespace, object, user: { name: user }, warn() {}, annotate }
    await plugin.validate(attributes, context).catch((error) => t.match(error.message, /violates PodSecurity/))
    return annotations
  }
  const spec = { hostPID: true }
  const violations = { 'audit-violations': 'would violate PodSecurity "baseline:latest": host namespaces (hostPID=true)' }
  const privileged = { 'enforce-policy': 'privileged:latest' }
  t.strictSame(await annotationsOf({ audit: 'baseline' }), labels(privileged))
  t.strictSame(await annotationsOf({ audit: 'baseline' }, { spec }), labels({ ...privileged, ...violations }))
  t.strictSame(await annotationsOf({ audit: 'baseline' }, { spec, plural: 'podtemplates' }), labels(violations))
  t.strictSame(
    await annotationsOf({ audit: 'baseline', enforce: 'restricted' }, { spec }),
    labels({ 'enforce-policy': 'restricted:latest', ...violations }),
    'also of a rejected Pod',
  )
  const exempt = { namespace: { namespace: 'free' }, user: { user: 'root' }, runtimeClass: { spec: { runtimeClassName: 'sandbox' } } }
  for (const [reason, request] of Object.entries(exempt))
    t.strictSame(await annotationsOf({ audit: 'restricted' }, request), labels({ exempt: reason }))
})

t.test('the configured defaults apply to unlabeled namespaces', async (t) => {
  const restricted = { level: 'restricted', version: 'latest' } as const
  const podSecurity = {
    defaults: { enforce: restricted, audit: restricted, warn: restricted },
    exemptions: { namespaces: ['kube-system'] },
  }
  const harness = await createResourceHarness({ settings: { podSecurity } })
  for (const namespace of ['default', 'kube-system'])
    await harness.must(201, 'POST', `/api/v1/namespaces/${namespace}/serviceaccounts`, { metadata: { name: 'default' } })
  t.match(
    (await harness.must(403, 'POST', '/api/v1/namespaces/default/pods', pod('p'))).message,
    /violates PodSecurity "restricted:latest"/,
  )
  await harness.must(201, 'POST', '/api/v1/namespaces/kube-system/pods', pod('p', { hostNetwork: true }))
})
