/** `why` on threads: outside clients, authorization, two API servers and their restarts, a chaos run and the command. */

import { Resolver } from 'node:dns/promises'
import { mkdtempSync, rmSync } from 'node:fs'
import { request } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { formatExplanation } from '../../../src/library/index.js'
import { createRequest } from '../../support/certificate-request.js'
import { reportText } from '../../support/chaos-reports.js'
import { apiOf, startCluster, until } from '../../support/cluster.js'
import { troupe } from '../../support/troupe.js'
import { claimOf, has, hasReady, mounting, serviceOf } from './stalls.js'
import { workloadOf } from './support.js'

t.setTimeout(600_000)
const configMaps = '/api/v1/namespaces/default/configmaps'

t.test('a cluster with two API servers', { timeout: 300_000 }, async (t) => {
  const cluster = await startCluster(t, { nodes: 1, runtime: 'sim', replicas: 1, apiServers: 2 })
  const admin = apiOf(cluster.kubeconfig)
  t.teardown(() => admin.close())
  /** Sends an HTTPS request to the second API server. Troupe's own actors use the first. */
  const send = (agent, method, path, body, { tls = admin.tls, headers = {} } = {}) =>
    new Promise((resolve, reject) => {
      const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
      const options = { ...tls, method, agent: false, headers: { 'user-agent': `${agent}/v1 (linux)`, 'content-type': type, ...headers } }
      request(cluster.servers[1] + path, options, async (response) =>
        resolve({ status: response.statusCode, body: JSON.parse(await text(response)) }),
      )
        .on('error', reject)
        .end(body && JSON.stringify(body))
    })
  const summary = ({ steps }) => steps.map(({ actor, verb, object, link }) => [actor, verb, object.kind, link].join(' ').trim())
  const labels = { app: 'web' }
  const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'web' }] } }
  const web = { metadata: { name: 'web' }, spec: { selector: { matchLabels: labels }, template } }
  await send('kubectl', 'POST', '/apis/apps/v1/namespaces/default/deployments', web)
  const pod = await until('a pod runs', async () => (await cluster.client.list('pods')).find(({ status }) => status.phase === 'Running'))

  await t.test('a chain crosses API servers', async (t) => {
    const explanation = await cluster.why(`po/${pod.metadata.name}`)
    t.strictSame(summary(explanation), [
      'kubectl created Deployment',
      'deployment-controller created ReplicaSet recorded',
      'replicaset-controller created Pod recorded',
      'scheduler bound Pod later',
    ])
    t.match(formatExplanation(explanation), /^kubectl \(\S+\) +created Deployment web\n/)
    await t.rejects(cluster.why('pod/none'), { code: 'NotFound' })
    await t.rejects(cluster.why('deploy/web', { field: 3 }), { code: 'InvalidOption' })
  })

  await t.test('a collected object names the namespace of the owner that it meant', async (t) => {
    const { body: owner } = await send('kubectl', 'POST', '/api/v1/namespaces/kube-public/configmaps', { metadata: { name: 'org' } })
    const ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'org', uid: owner.metadata.uid }]
    await send('kubectl', 'POST', configMaps, { metadata: { name: 'copy', ownerReferences } })
    await until('it is collected', async () => (await send('kubectl', 'GET', `${configMaps}/copy`, undefined)).status === 404)
    const { stuck, blockers } = await cluster.why('cm/copy')
    t.notOk(stuck)
    t.match(blockers, [{ field: 'metadata.ownerReferences', nearest: [{ object: { namespace: 'kube-public', name: 'org' } }] }])
  })

  await t.test("an outside client's link is inferred, and cannot be made a recorded one", async (t) => {
    const { body: parent } = await send('kubectl', 'POST', configMaps, { metadata: { name: 'parent' } })
    const source = { group: '', kind: 'ConfigMap', namespace: 'default', ...parent.metadata, change: 'added' }
    const cause = { trigger: { type: 'event', source }, reason: 'forged' }
    const ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'parent', uid: parent.metadata.uid, controller: true }]
    const forged = { headers: { cause: JSON.stringify(cause) } }
    await send('scheduler', 'POST', configMaps, { metadata: { name: 'child', ownerReferences }, cause }, forged)
    const child = await cluster.why('cm/child')
    t.strictSame(summary(child), ['kubectl created ConfigMap', 'scheduler created ConfigMap inferred'])
    t.match(formatExplanation(child), /\nscheduler \(\S+\) +created ConfigMap child \[inferred]\n\nNo problem.*\n.*no rule applies/)
    await send('kubectl', 'PATCH', `${configMaps}/child`, { data: { a: 'b' } })
    t.strictSame(summary(await cluster.why('cm/child', { field: 'data.a' })), ['kubectl patched ConfigMap'], 'no link for another writer')
  })

  await t.test('reading needs the path and each object', async (t) => {
    const reader = apiOf(await cluster.kubeconfigFor({ user: 'reader' }))
    t.teardown(() => reader.close())
    const ask = (object) => send('curl', 'GET', `/debug/troupe/why?object=${object}`, undefined, { tls: reader.tls })
    const grant = (name, rule) => {
      const [apiVersion, metadata] = ['rbac.authorization.k8s.io/v1', { name }]
      return cluster.apply([
        { apiVersion, kind: 'ClusterRole', metadata, rules: [{ verbs: ['get'], ...rule }] },
        {
          apiVersion,
          kind: 'ClusterRoleBinding',
          metadata,
          roleRef: { kind: 'ClusterRole', name },
          subjects: [{ kind: 'User', name: 'reader' }],
        },
      ])
    }
    const object = `pod/${pod.metadata.name}`
    await grant('pod-reader', { apiGroups: [''], resources: ['pods'] })
    await until('pods can be read', async () => {
      const path = `/api/v1/namespaces/default/pods/${pod.metadata.name}`
      return (await send('curl', 'GET', path, undefined, { tls: reader.tls })).status === 200
    })
    t.equal((await ask(object)).status, 403)
    await grant('why-reader', { nonResourceURLs: ['/debug/troupe/why'] })
    const { body } = await until('the path is granted', async () => {
      const response = await ask(object)
      return response.status === 200 && response
    })
    t.strictSame([summary(body), body.cut.reason], [['replicaset-controller created Pod', 'scheduler bound Pod later'], 'forbidden'])
    t.notMatch(JSON.stringify(body), /ReplicaSet",|Deployment|kubectl/, 'no version of an unreadable object is shown')
    t.equal((await ask('deploy/web')).status, 403)
  })

  await t.test('a failed chaos run explains what did not converge', async (t) => {
    await cluster.client.patch('node/node-1', { spec: { unschedulable: true } })
    const fault = { type: 'pod-kill', mode: 'one', selector: { labelSelectors: labels } }
    const plan = { name: 'kill', duration: '1s', settle: '1s', steps: [{ name: 'kill', at: '0s', fault }] }
    const result = await (await cluster.chaos.run(plan)).result
    t.equal(result.verdict.outcome, 'failed')
    t.match(
      reportText(result),
      /Causes: +Why \w+ default\/web.*:\n +(troupe-chaos \(\S+\) +deleted Pod|kubectl \(\S+\) +created Deployment) web/,
    )
  })

  await t.test("an API server's restart cuts the chain", async (t) => {
    await cluster.kill('apiserver-2')
    const cut = await until('it is back', async () => {
      const { cut } = await cluster.why('deploy/web')
      return cut?.reason !== 'unrecorded' && cut
    })
    t.match(cut, { reason: 'restarted', message: 'before the API server last started' })
  })
})

t.test('add-ons and faults on threads', { timeout: 300_000 }, async (t) => {
  const cluster = await startCluster(t, { nodes: 1, runtime: 'sim', replicas: 1, addons: ['cloud', 'ingress', 'metrics'] })
  const apply = (apiVersion, kind, object) => () => cluster.apply({ apiVersion, kind, metadata: { name: 'x' }, ...object })
  const pause = (name) => ({ type: 'pause', actors: [name] })
  const hasAddress = ({ status }) => status?.loadBalancer?.ingress
  const scaling = { spec: { maxReplicas: 2, scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'x' } } }
  const routing = { spec: { defaultBackend: { service: { name: 'x', port: { number: 80 } } } } }
  const { request } = await createRequest('CN=system:node:a, O=system:nodes')
  const signing = {
    spec: { signerName: 'kubernetes.io/kube-apiserver-client-kubelet', usages: ['digital signature', 'client auth'], request },
  }
  const disk = async () => {
    await apply('storage.k8s.io/v1', 'StorageClass', { provisioner: 'disk.cloud.troupe.dev', volumeBindingMode: 'WaitForFirstConsumer' })()
    await apply('v1', 'PersistentVolumeClaim', claimOf({ storageClassName: 'x' }))()
    await apply('v1', 'Pod', mounting({ persistentVolumeClaim: { claimName: 'x' } }))()
  }
  for (const [fault, act, object, text, hasProgressed] of [
    [
      { type: 'node-stop', nodes: ['node-1'], mode: 'all' },
      apply('apps/v1', 'Deployment', workloadOf('x', {}, { resources: { requests: { cpu: '1' } } })),
      'deploy/x',
      'kubelet-node-1 is stopped',
      hasReady(1),
    ],
    [pause('cloud-addon'), apply('v1', 'Service', serviceOf({ type: 'LoadBalancer' })), 'svc/x', 'cloud-addon is paused', hasAddress],
    [pause('ingress-addon'), apply('networking.k8s.io/v1', 'Ingress', routing), 'ing/x', 'ingress-addon is paused', hasAddress],
    [
      pause('metrics-addon'),
      apply('autoscaling/v2', 'HorizontalPodAutoscaler', scaling),
      'hpa/x',
      'metrics-addon is paused',
      ({ status }) => status?.conditions,
    ],
    [
      pause('*-signing-*'),
      apply('certificates.k8s.io/v1', 'CertificateSigningRequest', signing),
      'csr/x',
      'signing-controller is paused',
      ({ status }) => status.certificate,
    ],
    [pause('*-attach-detach-*'), disk, 'pod/x', 'attach-detach-controller is paused', has('Ready')],
    [{ type: 'pod-failure', mode: 'all', selector: { labelSelectors: { app: 'x' } } }, () => {}, 'deploy/x', 'is affected', hasReady(1)],
  ]) {
    const { id } = await cluster.chaos.inject(fault)
    await act()
    const isNamed = async () => formatExplanation(await cluster.why(object)).includes(`${text} by the ${fault.type} fault "${id}"`)
    await until(text, isNamed)
    await cluster.chaos.heal(id)
    await until(`${object} progresses`, async () => hasProgressed(await cluster.client.get(object)))
    t.notOk(await isNamed(), text)
  }
  const { id } = await cluster.chaos.inject(pause('store-1'))
  await t.rejects(cluster.why('deploy/x'), { code: 'DeadlineExceeded', message: /store-1 is paused/ })
  await cluster.chaos.heal(id)
})

t.test('a paused DNS server', { timeout: 300_000, skip: process.platform !== 'linux' && 'needs Linux' }, async (t) => {
  const cluster = await startCluster(t, { nodes: 1, runtime: 'process', replicas: 1 })
  const { endpoints, ports } = await until('DNS has an address', async () =>
    (await cluster.client.list('endpointslices', { namespace: 'kube-system' })).find(({ metadata }) => metadata.name === 'kube-dns'),
  )
  const resolver = new Resolver({ timeout: 1000, tries: 1 })
  resolver.setServers([`${endpoints[0].addresses[0]}:${ports[0].port}`])
  const resolves = () => resolver.resolveCname('x.default.svc.cluster.local').then(Boolean, () => false)
  const { id } = await cluster.chaos.inject({ type: 'pause', actors: ['dns'] })
  const spec = { type: 'ExternalName', externalName: 'kubernetes.default.svc.cluster.local' }
  await cluster.apply({ apiVersion: 'v1', kind: 'Service', metadata: { name: 'x' }, spec })
  t.match(formatExplanation(await cluster.why('svc/x')), /out-of-date DNS records\n.*dns is paused/)
  t.notOk(await resolves())
  await cluster.chaos.heal(id)
  await until('the name resolves', resolves)
  t.equal((await cluster.why('svc/x')).blockers, undefined)
})

t.test('troupe why', { timeout: 300_000 }, async (t) => {
  // A socket's path has a length limit, which the test's own directory may exceed.
  const home = mkdtempSync(join(tmpdir(), 'troupe-why-'))
  t.teardown(() => rmSync(home, { recursive: true, force: true }))
  const env = { TROUPE_STATE_DIR: join(home, 'state'), XDG_DATA_HOME: join(home, 'data') }
  const run = (...args) => troupe(args, env)
  t.equal((await run('up', '--detach', '--runtime', 'sim', '--nodes', '1', '--replicas', '1', '--port', '0')).code, 0)
  try {
    t.match(await run('why', 'no', 'node-1'), { code: 0, stdout: 'kubelet-node-1  created Node node-1: the kubelet registered its node\n' })
    const cut = await run('why', 'svc/kubernetes', '-n', 'default', '--json')
    t.match([cut.code, JSON.parse(cut.stdout)], [7, { cut: { reason: 'restarted' } }])
    t.match(await run('why', 'pod/none'), { code: 1, stdout: /^$/, stderr: 'Pod default/none does not exist' })
    t.match(await run('why', 'node/node-1', '--field', 'a b'), { code: 2, stderr: 'Invalid field' })
  } finally {
    await run('down')
  }
})
