/** The Pod, name and namespace of a command with inCluster. */
import t from 'tap'
import { needsNamespaces, openScripted } from './testbed-fixture.js'

t.setTimeout(400_000)
const variables = 'Object.fromEntries(Object.entries(process.env).filter(([name]) => /^(HOSTNAME|POD_.*|OPERATOR_.*|ME|MODE)$/.test(name)))'
const identity = `({ ...${variables}, host: os.hostname(), address: (await dns.promises.lookup(os.hostname())).address })`

t.test('each replica has a Pod that survives a reset and is not compared', { ...needsNamespaces }, async (t) => {
  const { cluster, checkpoint, read, run } = await openScripted(t, { inCluster: true, replicas: 2, namespace: 'new' })
  const names = ['hunt-operator-hunt-1', 'hunt-operator-hunt-2']
  const shared = { POD_NAMESPACE: 'new', OPERATOR_NAME: 'hunt-operator', address: '127.0.0.1' }
  t.has(
    await run(identity),
    names.map((host) => ({ host, HOSTNAME: host, POD_NAME: host, ...shared })),
  )
  await cluster.client.delete(`pod/${names[0]}`, { namespace: 'new' })
  await cluster.reset(checkpoint)
  const objects = (
    await Promise.all(['pods', 'replicasets', 'deployments'].map((kind) => cluster.client.list(kind, { namespace: 'new' })))
  ).flat()
  t.same(
    objects.map(({ metadata, status }) => [metadata.name, metadata.ownerReferences?.[0].kind, status.phase ?? status.readyReplicas]),
    [...names.map((name) => [name, 'ReplicaSet', 'Running']), ['hunt-operator-hunt', 'Deployment', 2], ['hunt-operator', undefined, 2]],
  )
  t.same(objects.filter(read), [])
})

t.test("the operator's Deployment gives the template, and the user's variables win", { ...needsNamespaces }, async (t) => {
  const env = [
    { name: 'ME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } },
    { name: 'MODE', value: 'theirs' },
    { name: 'KEY', valueFrom: { secretKeyRef: { name: 'absent', key: 'a' } } },
  ]
  const manifests = ['db-operator', 'web'].map((name) => ({
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name },
    spec: {
      selector: { matchLabels: { name } },
      template: { metadata: { labels: { name } }, spec: { containers: [{ name, image: `${name}:7`, env }] } },
    },
  }))
  const { cluster, operator, read, run } = await openScripted(t, { inCluster: true, manifests, env: { MODE: 'mine' } })
  t.has(await run(identity), [{ ME: 'db-operator-hunt-1', MODE: 'mine', OPERATOR_NAME: 'db-operator' }])
  t.same(
    (await cluster.client.list('pods')).map((pod) => [pod.spec.containers[0].image, Boolean(read(pod))]),
    [
      ['db-operator:7', false],
      ['web:7', true],
    ],
  )
  t.match(operator.notes, [/Deployment default\/db-operator/, /secret "absent" not found/])
})

t.test('a Pod that the user supplies and names is the only one', { ...needsNamespaces }, async (t) => {
  const manifests = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'mine' }, spec: { containers: [{ name: 'a', image: 'a' }] } }
  const { cluster, run } = await openScripted(t, { inCluster: true, manifests, env: { HOSTNAME: 'mine' } })
  t.has(await run(identity), [{ host: 'mine', HOSTNAME: 'mine', POD_NAME: 'mine' }])
  t.equal((await cluster.client.list('pods')).length, 1)
})
