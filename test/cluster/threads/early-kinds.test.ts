/** Uses real kubectl to test the kinds that --runtime-config must enable, together with their controllers and kubelet support. */
import t from 'tap'
import { issuedFor } from '../../support/certificates.js'
import { startCluster, until } from '../../support/cluster.js'
import { noKubectl, shellFor } from '../../support/kubectl.js'

t.setTimeout(280_000)

const ofGroups = 'GangScheduling=true,TopologyAwareWorkloadScheduling=true,WorkloadAwarePreemption=true'

t.test('trust bundles, Pod certificates, PodGroups and storage version migrations work when enabled', { skip: noKubectl() }, async (t) => {
  const cluster = await startCluster(t, {
    nodes: 1,
    replicas: 1,
    runtime: 'sim',
    kubeApiServer: {
      'runtime-config': ['certificates.k8s.io/v1beta1', 'scheduling.k8s.io/v1alpha2', 'storagemigration.k8s.io/v1beta1']
        .map((version) => `${version}=true`)
        .join(),
      'feature-gates': `ClusterTrustBundle=true,GenericWorkload=true,${ofGroups}`,
    },
    kubeScheduler: { 'feature-gates': ofGroups },
  })
  const { ok } = shellFor(cluster.kubeconfigPath)
  t.match(
    await until('the bundle is published', async () => (await ok('get clustertrustbundles')) || undefined),
    /NAME +SIGNERNAME\nkubernetes.io:kube-apiserver-serving:\w+ +kubernetes.io\/kube-apiserver-serving\n/,
  )

  const trusting = { clusterTrustBundle: { signerName: 'kubernetes.io/kube-apiserver-serving', labelSelector: {}, path: 'ca.crt' } }
  const certified = { podCertificate: { signerName: 'example.com/s', keyType: 'ECDSAP256', credentialBundlePath: 'own.pem' } }
  const volumes = [{ name: 'v', projected: { sources: [trusting, certified] } }]
  const containers = [{ name: 'c', image: 'busybox', volumeMounts: [{ name: 'v', mountPath: '/v' }] }]
  await ok('create -f -', JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'p' }, spec: { containers, volumes } }))
  const asked = await until('it asks its signer', async () => JSON.parse(await ok('get podcertificaterequests -o json')).items[0])
  const status = await issuedFor(asked.spec.stubPKCS10Request, Date.now())
  const path = `/apis/${asked.apiVersion}/namespaces/default/podcertificaterequests/${asked.metadata.name}`
  await ok(`replace --raw ${path}/status -f -`, JSON.stringify({ ...asked, status }))
  await ok('wait pod/p --for=condition=Ready --timeout=60s')

  const group = { apiVersion: 'scheduling.k8s.io/v1alpha2', kind: 'PodGroup', metadata: { name: 'g' } }
  await ok('create -f -', JSON.stringify({ ...group, spec: { schedulingPolicy: { gang: { minCount: 2 } } } }))
  t.match(await ok('get podgroups'), /NAME +POLICY +WORKLOAD +STATUS +AGE\ng +Gang +<none> +Pending/)
  const member = { schedulingGroup: { podGroupName: 'g' }, containers: [{ name: 'c', image: 'busybox' }] }
  const addMember = (name: string) =>
    ok('create -f -', JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name, labels: { of: 'g' } }, spec: member }))
  await addMember('one')
  await ok('run alone --image=busybox')
  await ok('wait pod/alone --for=condition=Ready --timeout=60s')
  t.equal(await ok('get pod one -o jsonpath={.spec.nodeName}'), '', 'the first Pod of the gang waits for the second')
  await addMember('two')
  await ok('wait pod/one pod/two --for=condition=Ready --timeout=60s')
  await ok('wait podgroup/g --for=condition=PodGroupScheduled --timeout=60s')
  t.match(await ok('get podgroups'), /\ng +Gang +<none> +Scheduled/)
  await ok('delete pods -l of=g --grace-period=1')
  t.match(await ok('delete podgroup g --timeout=60s'), /"g" deleted/, 'the finalizer is removed once the group has no Pods')

  const cpu = Number(await ok('get nodes -o jsonpath={.items[0].status.allocatable.cpu}'))
  const needing = (name: string, more: object) => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name },
    spec: {
      containers: [{ name: 'c', image: 'busybox', resources: { requests: { cpu: `${cpu * 0.6}` } } }],
      terminationGracePeriodSeconds: 1,
      ...more,
    },
  })
  const makeGroup = (name: string, spec: object) =>
    ok('create -f -', JSON.stringify({ ...group, metadata: { name }, spec: { schedulingPolicy: { basic: {} }, ...spec } }))
  await ok('create priorityclass urgent --value=1000')
  await makeGroup('low', { schedulingConstraints: { topology: [{ key: 'kubernetes.io/hostname' }] }, disruptionMode: 'PodGroup' })
  await makeGroup('high', { priorityClassName: 'urgent' })
  await ok('create -f -', JSON.stringify(needing('lesser', { schedulingGroup: { podGroupName: 'low' } })))
  await ok('wait pod/lesser --for=condition=Ready --timeout=60s')
  await ok('create -f -', JSON.stringify(needing('greater', { schedulingGroup: { podGroupName: 'high' }, priorityClassName: 'urgent' })))
  await ok('wait pod/greater --for=condition=Ready --timeout=60s')
  const uid = await ok('get podgroup high -o jsonpath={.metadata.uid}')
  t.match(
    await ok('get events --field-selector reason=Preempted -o jsonpath={.items[*].message}'),
    `Preempted by podgroup ${uid} on node cluster`,
  )

  const version = (name: string, storage: boolean) => ({
    name,
    storage,
    served: true,
    schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
  })
  const definition = (stored: string) => ({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'widgets.example.com' },
    spec: {
      group: 'example.com',
      names: { plural: 'widgets', kind: 'Widget' },
      scope: 'Cluster',
      versions: ['v1', 'v2'].map((name) => version(name, name === stored)),
    },
  })
  await ok('apply -f -', JSON.stringify(definition('v1')))
  await ok('wait crd/widgets.example.com --for=condition=Established')
  await ok('create -f -', JSON.stringify({ apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'w' } }))
  await ok('apply -f -', JSON.stringify(definition('v2')))
  const storedVersions = () => ok('get crd widgets.example.com -o jsonpath={.status.storedVersions}')
  t.equal(await storedVersions(), '["v1","v2"]')
  const before = await ok('get widget w -o jsonpath={.metadata.resourceVersion}')
  const migration = { apiVersion: 'storagemigration.k8s.io/v1beta1', kind: 'StorageVersionMigration', metadata: { name: 'm' } }
  await ok('create -f -', JSON.stringify({ ...migration, spec: { resource: { group: 'example.com', resource: 'widgets' } } }))
  await ok('wait storageversionmigration/m --for=condition=Running=false --timeout=60s')
  t.match(await ok('get storageversionmigrations'), /NAME +RESOURCE +STATUS\nm +widgets.example.com +Succeeded\n/)
  t.equal(await storedVersions(), '["v2"]')
  t.not(await ok('get widget w -o jsonpath={.metadata.resourceVersion}'), before, 'the object is rewritten in the new storage version')
})
