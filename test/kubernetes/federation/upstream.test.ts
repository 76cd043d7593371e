/** Upstream's control plane as a member. It has no nodes, so its pods stay pending. */
import t from 'tap'
import { startPeer } from '../../bench/peer.js'
import { apiOf, startCluster, until } from '../../support/cluster.js'
import { configMap, deployment, propagate } from '../../support/federation.js'
import { noTool } from '../../support/real-etcd.js'

t.setTimeout(240_000)
const bin = process.env['TROUPE_UPSTREAM_BIN']
const skip = noTool('etcd') || (!bin && 'TROUPE_UPSTREAM_BIN is not set: micromamba install -c conda-forge kubernetes-server')

t.test('an upstream member', { skip }, async (t) => {
  const peer = await startPeer({ bin, controllers: 'serviceaccount,deployment,replicaset,statefulset,daemonset' })
  const api = apiOf(peer.kubeconfig)
  t.teardown(() => Promise.all([api.close(), peer.stop()]))
  const hub = await startCluster(t, { federation: true, replicas: 1 })
  await hub.federation.join('upstream', { kubeconfig: peer.kubeconfigPath })

  const web = deployment('web', 3)
  const { selector, template } = web.spec
  const named = (apiVersion, kind, spec) => ({ apiVersion, kind, metadata: { name: 'web' }, spec })
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
  const job = { template: { spec: { ...template.spec, restartPolicy: 'Never' } } }
  const objects = [
    web,
    configMap('web', { kept: '1', dropped: '2' }),
    named('v1', 'Service', { type: 'LoadBalancer', ports: [{ port: 80 }] }),
    named('v1', 'PersistentVolumeClaim', claim),
    named('apps/v1', 'StatefulSet', { selector, template, volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }] }),
    named('apps/v1', 'DaemonSet', { selector, template }),
    named('batch/v1', 'Job', job),
    named('batch/v1', 'CronJob', { schedule: '@daily', jobTemplate: { spec: job } }),
  ]
  const shop = { namespace: 'shop' }
  await hub.apply([{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } }, ...objects, propagate('all', objects)], shop)
  for (const { kind } of objects) await t.resolves(hub.waitFor(`resourcebinding/web-${kind.toLowerCase()}`, 'FullyApplied', shop), kind)
  await hub.waitFor('deployment/web', ({ status }) => status.replicas === 3, shop)
  for (const kind of ['deployment', 'statefulset', 'daemonset'])
    await hub.waitFor(`${kind}/web`, ({ status }) => status.observedGeneration === 1, shop)
  const core = '/api/v1/namespaces/shop'
  const status = { loadBalancer: { ingress: [{ hostname: 'lb.example' }] } }
  await api.request('PATCH', `${core}/services/web/status`, { status }, { 'content-type': 'application/merge-patch+json' })
  await hub.waitFor('service/web', ({ status }) => status.loadBalancer.ingress?.[0].hostname === 'lb.example', shop)

  await hub.apply(configMap('web', { kept: '1' }), shop)
  await until('the key is removed', async () => !(await api.request('GET', `${core}/configmaps/web`)).body.data.dropped)
  await hub.client.delete('namespace/shop')
  await until(
    'the Deployment is deleted',
    async () => (await api.request('GET', '/apis/apps/v1/namespaces/shop/deployments/web')).status === 404,
  )
})
