import { get } from 'node:https'
import t from 'tap'
import { apiOf, startCluster, until } from '../../support/cluster.js'
import { noKubectl, shellFor } from '../../support/kubectl.js'
import { isWindows } from '../../support/platform.js'

const namespace = 'kube-system'
const skip = isWindows ? 'the process runtime needs Linux or macOS' : noKubectl()

await t.test('the actors as pods', { skip, timeout: 600_000 }, async (t) => {
  const cluster = await startCluster(t, { nodes: 2, runtime: 'process', addons: 'system' })
  const { client } = cluster
  const shell = shellFor(cluster.kubeconfigPath)
  const kubectl = (line, input?) => shell.ok(`-n ${namespace} ${line}`, input)
  const attempt = (line, input?) => shell.run(`-n ${namespace} ${line}`, input)
  const list = (labelSelector = '') => client.list('pods', { namespace, labelSelector })
  const one = async (selector) => (await list(selector))[0]
  const statusOf = async (name) => (await client.get(`pod/${name}`, { namespace })).status.containerStatuses[0]
  const isReady = ({ status }) => status.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True')
  const restarts = async () => Object.fromEntries((await cluster.actors()).map(({ name, restarts }) => [name, restarts]))
  /** The actors that restart because of `action`. */
  async function restartedBy(action) {
    const before = await restarts()
    await action()
    await until('all pods are Ready', async () => (await cluster.settled()) && (await list()).every(isReady))
    return Object.entries(await restarts()).flatMap(([name, count]) => (count > (before[name] ?? count) ? name : []))
  }

  await t.test("the pods are Ready at the start, with kubeadm's names, and no kubelet has them", async (t) => {
    const pods = await list()
    t.strictSame(
      pods.map(({ metadata }) => `${metadata.generateName?.slice(0, 7) ?? metadata.name} ${metadata.ownerReferences[0].kind}`),
      [
        'coredns ReplicaSet',
        ...['etcd-2', 'etcd-3', 'etcd', 'kube-apiserver', 'kube-controller-manager'].map((name) => `${name}-node-1 Node`),
        ...['kube-pr DaemonSet', 'kube-pr DaemonSet', 'kube-scheduler-node-1 Node'],
      ],
    )
    t.ok(pods.every(isReady))
    t.strictSame(await client.list('events', { namespace, fieldSelector: 'type=Warning' }), [])
    for (const node of ['node-1', 'node-2']) t.strictSame((await client.raw(`/api/v1/nodes/${node}/proxy/pods`)).items, [])
    t.match((await attempt('exec etcd-node-1 -- ls')).stderr, 'stands for a Troupe actor')
  })

  await t.test("a Service that selects the kube-proxy pods gets their nodes' addresses as endpoints", async (t) => {
    const spec = { clusterIP: 'None', selector: { 'k8s-app': 'kube-proxy' }, ports: [{ port: 10249 }] }
    await cluster.apply({ apiVersion: 'v1', kind: 'Service', metadata: { name: 'proxies', namespace }, spec })
    await cluster.settled()
    const [slice] = await client.list('endpointslices', { namespace, labelSelector: 'kubernetes.io/service-name=proxies' })
    t.strictSame(
      slice.endpoints.map(({ nodeName, addresses, conditions }) => `${nodeName} ${addresses} ${conditions.ready}`).sort(),
      (await client.list('nodes')).map(({ metadata, status }) => `${metadata.name} ${status.addresses[0].address} true`),
    )
    await client.delete('service/proxies', { namespace })
  })

  await t.test("a kill shows in the pod's status and logs", async (t) => {
    const pod = 'kube-scheduler-node-1'
    t.match((await attempt(`logs ${pod} --previous`)).stderr, 'previous terminated container')
    const api = apiOf(cluster.kubeconfig)
    t.teardown(() => api.close())
    const log = `/api/v1/namespaces/${namespace}/pods/${pod}/log`
    const response = await new Promise<AsyncIterable<Buffer>>((resolve) => get(`${api.server}${log}?follow=true`, api.tls, resolve))
    t.strictSame(await restartedBy(() => cluster.kill('scheduler')), ['scheduler'])
    let followed = ''
    for await (const chunk of response) followed += chunk
    t.match(followed, /starting incarnation=1\n.*killed by request.*\n$/s, 'a followed log ends when the actor is killed')
    const terminated = { exitCode: 137, message: /killed by request/ }
    t.match(await statusOf(pod), { restartCount: 1, ready: true, lastState: { terminated } })
    t.match(await kubectl(`logs ${pod} --previous`), 'killed by request')
    const current = await kubectl(`logs ${pod}`)
    t.match(current, 'scheduler starting incarnation=2')
    t.notMatch(current, /incarnation=1|store-/)
    t.equal(await kubectl(`logs ${pod} --tail 1`), `${current.trimEnd().split('\n').at(-1)}\n`)
    t.equal(await kubectl(`logs ${pod} --limit-bytes 9`), current.slice(0, 9))
    t.equal(await kubectl(`logs ${pod} --since-time 2999-01-01T00:00:00Z`), '')
  })

  await t.test('an administrator restarts exactly the actor of a pod or workload', async (t) => {
    const rollOut = async (name) => {
      await kubectl(`rollout restart ${name}`)
      await kubectl(`rollout status ${name}`)
    }
    t.strictSame(await restartedBy(() => rollOut('deployment/coredns')), ['dns'])
    t.strictSame(await restartedBy(() => rollOut('daemonset/kube-proxy')), ['proxy-node-1', 'proxy-node-2'])
    t.strictSame(await restartedBy(() => kubectl('delete pod -l k8s-app=kube-proxy --field-selector spec.nodeName=node-2')), [
      'proxy-node-2',
    ])
    t.strictSame(await restartedBy(() => kubectl('delete pod etcd-2-node-1 --grace-period 30')), ['store-2'])
    t.strictSame(await restartedBy(() => kubectl('delete pod kube-apiserver-node-1 --wait=false')), ['apiserver'])
    t.strictSame(await restartedBy(() => kubectl('delete pods --all --dry-run=server')), [])
    const drained = (await one('k8s-app=kube-dns')).spec.nodeName
    t.strictSame(await restartedBy(() => kubectl(`drain ${drained} --ignore-daemonsets`)), ['dns'])
    await kubectl(`uncordon ${drained}`)
    const restarted = await restartedBy(() => kubectl('delete pod kube-controller-manager-node-1'))
    t.ok(restarted.includes('garbage-collector-controller'))
    t.notOk(restarted.includes('cronjob-controller'), 'a dormant controller is left alone')
    t.equal((await statusOf('kube-controller-manager-node-1')).restartCount, restarted.length)
  })

  await t.test('a user who is not an administrator cannot restart an actor, directly or through a controller', async (t) => {
    await kubectl('create clusterrole editor --verb * --resource pods,pods/eviction,nodes,deployments,replicasets,daemonsets')
    await kubectl('create clusterrolebinding editor --clusterrole editor --user mallory')
    const asUser = async (line) => {
      const { code, stderr } = await attempt(`--as mallory ${line}`)
      t.equal(code, 0, line)
      return stderr
    }
    const restarted = await restartedBy(async () => {
      t.match(await asUser('delete pod etcd-node-1'), 'only a cluster administrator can restart it')
      await asUser('rollout restart deployment/coredns daemonset/kube-proxy')
      await cluster.settled()
      await asUser(`drain ${(await one('k8s-app=kube-dns')).spec.nodeName} --ignore-daemonsets`)
      await asUser('uncordon node-1 node-2')
      await asUser('delete replicasets --all')
      await asUser('delete pods --all')
    })
    t.strictSame(restarted, [])
    t.equal((await list()).length, 9)
    const api = apiOf(cluster.kubeconfig)
    t.teardown(() => api.close())
    const path = `/api/v1/namespaces/${namespace}/pods/kube-scheduler-node-1`
    t.strictSame(await restartedBy(() => api.request('DELETE', path, undefined, { 'user-agent': 'troupe-chaos' })), [], 'a chaos run')
  })

  await t.test("a pod with an actor's reserved image is refused, and a pod that only has its labels is an ordinary pod", async (t) => {
    const { metadata, spec } = await one('k8s-app=kube-dns')
    const copy = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'copy', namespace, ownerReferences: metadata.ownerReferences }, spec }
    await t.rejects(client.create(copy), { code: 'Forbidden', message: /reserved/ })
    t.match((await attempt('set image pod/etcd-node-1 etcd=troupe.local/actors/apiserver')).stderr, 'cannot be changed')
    await kubectl('create deployment copy --image troupe.local/actors/dns')
    await until('the copy is refused', async () => /reserved/.test(JSON.stringify((await client.get('deploy/copy', { namespace })).status)))
    await kubectl('delete deployment copy')
    const labelled = { name: 'etcd-9', namespace, labels: { component: 'etcd', tier: 'control-plane' } }
    await client.create({
      ...copy,
      metadata: labelled,
      spec: { containers: [{ name: 'etcd', image: 'sleep', command: ['sleep', '600'] }] },
    })
    t.strictSame(await restartedBy(() => kubectl('delete pod etcd-9 --now')), [])
  })

  await t.test('replicas of coredns share one address, and scaling to zero warns that DNS keeps running', async (t) => {
    t.strictSame(await restartedBy(() => kubectl('scale deployment coredns --replicas 2')), [])
    t.strictSame((await list('k8s-app=kube-dns')).map(({ status }) => Boolean(status.podIP)).sort(), [false, true])
    t.match((await attempt('scale deployment coredns --replicas 0')).stderr, '--disable dns')
  })

  await t.test('with a real image, coredns is an ordinary Deployment', async (t) => {
    await kubectl('scale deployment coredns --replicas 1')
    t.match((await attempt('set image deployment/coredns coredns=registry.k8s.io/coredns/coredns')).stderr, '--disable dns')
    await until('a kubelet has its pod', async () => {
      const { metadata, spec } = await one('k8s-app=kube-dns')
      return (await client.raw(`/api/v1/nodes/${spec.nodeName}/proxy/pods`)).items.some((pod) => pod.metadata.uid === metadata.uid)
    })
  })

  await t.test('a reset brings the pods back, and keeps their true restart counts', async (t) => {
    t.strictSame(await restartedBy(() => cluster.reset()), [])
    t.equal((await list()).length, 9)
    t.equal((await one('k8s-app=kube-dns')).status.containerStatuses[0].restartCount, (await restarts()).dns)
  })

  await t.test('a paused actor is not Ready, and why() names the fault', async (t) => {
    const { id } = await cluster.chaos.inject({ type: 'pause', actors: ['scheduler'] })
    await until('it is not Ready', async () => !(await statusOf('kube-scheduler-node-1')).ready)
    t.match(JSON.stringify((await cluster.why('pod/kube-scheduler-node-1', { namespace })).blockers), 'ComponentPaused')
    await cluster.chaos.heal(id)
    await until('it is Ready', async () => (await statusOf('kube-scheduler-node-1')).ready)
  })

  await t.test('a chaos run passes while it kills actors, and cannot reach them through their pods', async (t) => {
    const run = (fault) => cluster.chaos.run({ name: 'p', duration: '2s', steps: [{ name: 's', fault }] }).result
    const { verdict, application } = await run({ type: 'kill', actors: ['dns', 'scheduler', 'proxy-*'] })
    t.equal(verdict.outcome, 'passed')
    t.strictSame(application?.workloads ?? [], [], "the restarts are not the application's")
    const restarted = await restartedBy(async () => {
      for (const fault of [
        { type: 'pod-kill', selector: { namespaces: [namespace] } },
        { type: 'rolling-restart', workload: 'deployment/coredns', namespace },
      ])
        t.equal((await run(fault)).verdict.outcome, 'inconclusive', fault.type)
    })
    t.strictSame(restarted, [])
  })

  await t.test('the system pods follow nodes that are added, stopped and removed', async (t) => {
    await cluster.nodes.add()
    await cluster.nodes.stop('node-1')
    // After its restart, the controller finds the node unreachable, and marks the node's pods as not ready.
    await cluster.kill('node-lifecycle-controller')
    await cluster.client.create({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'elsewhere' } })
    await cluster.settled()
    const proxies = async () => (await list('k8s-app=kube-proxy')).map((pod) => `${pod.spec.nodeName} ${isReady(pod)}`).sort()
    t.strictSame(await proxies(), ['node-1 false', 'node-2 true', 'node-3 true'])
    const before = await list('tier=control-plane')
    t.ok(before.every(isReady), 'the control plane stays Ready')
    await cluster.clock.advance('1m')
    await cluster.settled()
    t.strictSame(await list('tier=control-plane'), before, 'the node lifecycle controller does not change them')
    const events = await client.list('events', { namespace, fieldSelector: 'reason=NodeNotReady' })
    t.strictSame(events, [])
    t.strictSame(await restartedBy(() => cluster.nodes.remove('node-1')), [])
    t.strictSame(await proxies(), ['node-2 true', 'node-3 true'])
    t.strictSame(
      (await list('tier=control-plane')).map(({ spec }) => spec.nodeName),
      Array(6).fill('node-2'),
    )
  })
})
