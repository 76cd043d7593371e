/**
 * Tests the kubectl commands that need real containers, on one cluster with the process runtime. The other commands are tested in
 * test/kubernetes/workloads/kubectl.test.ts.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { startCluster, until } from '../../support/cluster.js'
import { kubectlMinor, noKubectl, shellFor } from '../../support/kubectl.js'

t.setTimeout(280_000)

t.test('kubectl on a cluster', { skip: noKubectl() }, async (t) => {
  const cluster = await startCluster(t, { runtime: 'process', nodes: 1, replicas: 1 })
  const directory = mkdtempSync(join(tmpdir(), 'troupe-kubectl-'))
  t.teardown(async () => rmSync(directory, { recursive: true, force: true }))
  const file = (name: string): string => join(directory, name)
  const { ok } = shellFor(cluster.kubeconfigPath)
  const over = (pod: string) =>
    until(`${pod} is over`, async () => (await ok(`get pod ${pod} -o jsonpath={.status.phase}`)) === 'Succeeded')
  await ok('run web --image=busybox --restart=Never --labels=app=web --command -- sleep 3600')
  await ok('wait --for=condition=Ready pod/web --timeout=100s')

  await t.test('Kubectl, logs', async (t) => {
    await ok('run talks --image=busybox --restart=Never --command -- seq 1 100')
    await until('it has spoken', async () => (await ok('logs talks')).endsWith('100\n'))
    t.equal(await ok('logs talks --tail=1'), '100\n')
    t.equal(await ok('logs talks --limit-bytes=1'), '1')
    t.match(await ok('logs talks --tail=1 --timestamps'), /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d+Z 100\n$/)
    t.match(await ok('logs talks --since=24h'), /^1\n2\n/)
  })
  await t.test('cp copies in both directions, and debug adds a container', async (t) => {
    writeFileSync(file('there'), 'some text')
    await ok(`cp ${file('there')} web:/tmp/there`)
    await ok(`cp web:/tmp/there ${file('back')}`)
    t.equal(readFileSync(file('back'), 'utf8'), 'some text')
    // Older kubectl versions use an API for ephemeral containers that never left alpha.
    if (kubectlMinor() < 23) return
    await ok('debug web --image=busybox --container=probe -- echo hi')
    await until('it has spoken', async () => (await ok('logs web -c probe')) === 'hi\n')
  })
  await t.test('the kubelet serves its health, configuration, Pods and usage metrics', async (t) => {
    const get = (path: string) => ok(`get --raw /api/v1/nodes/node-1:10250/proxy${path}`)
    t.equal(await get('/healthz'), 'ok')
    t.match(JSON.parse(await get('/configz')), { kubeletconfig: { node: 'node-1', maxPods: 110 } })
    const web = JSON.parse(await get('/pods')).items.find(({ metadata }: { metadata: { name: string } }) => metadata.name === 'web')
    t.match(web, { status: { phase: 'Running' } })
    const { node, pods } = JSON.parse(await get('/stats/summary'))
    const used = pods.find(({ podRef }: { podRef: { name: string } }) => podRef.name === 'web')
    t.match(used, { containers: [{ name: 'web' }], podRef: { namespace: 'default', uid: web.metadata.uid } })
    t.ok(used.memory.workingSetBytes > 0 && node.memory.workingSetBytes >= used.memory.workingSetBytes)
    const resources = await get('/metrics/resource')
    t.match(resources, /^container_memory_working_set_bytes\{container="web",namespace="default",pod="web"\} [1-9]\d+ \d{13}$/m)
    t.match(resources, /^container_start_time_seconds\{container="web",namespace="default",pod="web"\} \d{10}(\.\d+)?$/m)
    t.match(resources, /^resource_scrape_error 0$/m)
    t.match(resources, /^pod_cpu_usage_seconds_total\{namespace="default",pod="web"\} [\d.e-]+ \d{13}$/m)
    t.match(resources, /^node_memory_working_set_bytes [1-9]\d+ \d{13}$/m)
    t.match(
      await get('/metrics/cadvisor'),
      /^container_cpu_usage_seconds_total\{container="web",cpu="total",id="[^"]+",image="docker.io\/library\/busybox:latest",name="\w+",namespace="default",pod="web"\} /m,
    )
    t.match(await get('/metrics'), /^kubelet_running_pods [1-9]/m)
    await t.rejects(get('/nothing'))
    await t.rejects(ok('get --raw /api/v1/nodes/node-1:1/proxy/'), 'nobody listens there')
  })
  await t.test('nodes are cordoned, tainted and drained', async (t) => {
    t.match(await ok('cordon node-1'), /node\/node-1 cordoned/)
    t.match(await ok('get node node-1'), /Ready,SchedulingDisabled/)
    t.match(await ok('taint node node-1 k=v:NoSchedule'), /tainted/)
    t.match(await ok('taint node node-1 k-'), /untainted/)
    t.match(await ok('drain node-1 --force --grace-period=0 --timeout=60s'), /pod\/web evicted[\s\S]*node\/node-1 (drained|evicted)/)
    t.match(await ok('uncordon node-1'), /uncordoned/)
  })
  await t.test('a claim gets a volume whose data is kept for the next Pod', async (t) => {
    const claim = {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name: 'data' },
      spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } },
    }
    const pod = (name: string, command: string) => ({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name },
      spec: {
        restartPolicy: 'Never',
        containers: [{ name: 'c', image: 'busybox', command: ['sh', '-c', command], volumeMounts: [{ name: 'v', mountPath: '/data' }] }],
        volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }],
      },
    })
    await ok('apply -f -', JSON.stringify(claim))
    await ok('apply -f -', JSON.stringify(pod('writes', 'echo kept > /data/x')))
    await over('writes')
    await ok('apply -f -', JSON.stringify(pod('reads', 'cat /data/x')))
    await over('reads')
    t.equal(await ok('logs reads'), 'kept\n')
    const path = await ok('get pv -o jsonpath={.items[0].spec.hostPath.path}')
    t.equal(readFileSync(join(path, 'x'), 'utf8'), 'kept\n')
    await ok('delete pod/writes pod/reads pvc/data')
    await until('the volume is gone', async () => (await ok('get pv -o name')) === '')
    t.throws(() => readFileSync(join(path, 'x')), /ENOENT/, "the volume's directory is removed")
  })
})
