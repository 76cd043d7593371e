/** A control plane and two containerd workers, each in its own namespaces. */
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { createServer } from 'node:http'
import t from 'tap'
import { apiOf, startCluster, until } from '../../support/cluster.js'
import { missingContainerd, startContainerd } from '../../support/containerd.js'
import { bridgeAddress, enterHostNetwork, startHost } from '../../support/hosts.js'
import { joinArguments, joinHost, webPod, webService } from '../../support/join.js'

await enterHostNetwork(missingContainerd)
t.setTimeout(300_000)
const [one, two] = await Promise.all([startHost('one'), startHost('two')])
t.teardown(() => Promise.all([one.kill(), two.kill()]))
const [cluster, containerd] = await Promise.all([
  startCluster(t, { advertiseAddress: bridgeAddress, replicas: 1, addons: 'all' }),
  startContainerd(two),
  startContainerd(one),
])
const { client } = cluster
const api = apiOf(cluster.kubeconfig)
t.teardown(api.close)
const args = joinArguments(await cluster.tokens.create())

const sh = async (pod, script) => (await client.exec(`pod/${pod}`, ['sh', '-c', script])).stdout
const get = (pod, target) => sh(pod, `timeout 3 wget -qO- http://${target}`)
const eventually = (pod, target) => until(`${pod} reaches ${target}`, async () => (await get(pod, target)) || undefined, 60_000)
const ipOf = async (pod) => (await cluster.waitFor(`pod/${pod}`, 'Ready', { timeoutMs: 90_000 })).status.podIP
let worker: Awaited<ReturnType<typeof joinHost>>

/** From the output of `ss -Hlntu`. */
function beyondLoopback(sockets: string): string[] {
  const addresses = sockets
    .trim()
    .split('\n')
    .map((line) => line.split(/\s+/)[4])
  return [...new Set(addresses.filter((address) => !address.startsWith('127.')))].sort()
}

await t.test('a cluster listens beyond loopback only when asked', async (t) => {
  const sockets = async (...flags) =>
    (await one.troupe(['up', '--addons', 'all', '--port', '6443', ...flags, '--', 'ss', '-Hlntu']).exited).stdout
  const byDefault = await sockets('--etcd-port', '0')
  t.match(byDefault, '127.0.0.1:6443')
  t.same(beyondLoopback(byDefault), [])
  t.same(beyondLoopback(await sockets('--advertise-address', one.address)), [`${one.address}:6443`])
})

await t.test("another network's CNI configuration stops a join before it changes anything", async (t) => {
  await one.ok('mkdir other; echo {} >other/05-other.conflist')
  t.match(await one.troupe(['join', ...args, '--cni-conf-dir', 'other']).exited, {
    code: 5,
    stderr: /05-other.conflist configures another/,
  })
  t.same(await client.list('nodes'), [])
  t.equal(await one.ok('nft list tables'), '')
})

await t.test('pods on two hosts reach each other without NAT', async (t) => {
  ;[worker] = await Promise.all([joinHost(two, args), joinHost(one, args)])
  await cluster.apply([webPod('a', 'one'), webPod('b', 'two'), webService('b')])
  t.equal(await eventually('a', `${await ipOf('b')}:8080`), 'b')
  t.match(await client.logs('pod/b'), `${await ipOf('a')}:`)
})

await t.test('Services and DNS work from pods, hosts and outside', async (t) => {
  const { clusterIP, ports } = (await client.get('service/b')).spec
  t.equal(await eventually('a', clusterIP), 'b')
  t.equal(await eventually('b', clusterIP), 'b', 'hairpin')
  for (const pod of ['a', 'b']) t.match(await sh(pod, 'nslookup b.default.svc.cluster.local'), clusterIP)
  t.equal(await one.ok(`busybox wget -qO- http://${clusterIP}`), 'b')
  t.equal(await (await fetch(`http://${one.address}:${ports[0].nodePort}`)).text(), 'b', 'NodePort of the other node')
  t.equal(await sh('a', 'nc -w 5 $KUBERNETES_SERVICE_HOST 443 -e true && printf open'), 'open')
  t.equal((await api.request('GET', '/api/v1/namespaces/default/services/b:80/proxy/')).text, 'b', 'the API server reaches pods')
})

await t.test('the add-ons work with joined nodes', async (t) => {
  const backend = { service: { name: 'b', port: { number: 80 } } }
  const brief = webPod('brief', 'two')
  brief.spec.restartPolicy = 'Never'
  brief.spec.containers[0].command = ['echo', 'hello']
  const fault = await cluster.chaos.inject({ type: 'partition', a: ['logs-addon'], b: ['apiserver'] })
  await cluster.apply([
    brief,
    { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata: { name: 'b' }, spec: { defaultBackend: backend } },
  ])
  await cluster.waitFor('pod/brief', 'Succeeded')
  await cluster.delete(brief)
  await cluster.chaos.heal(fault.id)
  t.match(await until('the log', async () => (await cluster.logs.search({ pod: 'brief' })).records[0]), { message: 'hello', node: 'two' })

  const { body } = await api.request('GET', '/apis/metrics.k8s.io/v1beta1/namespaces/default/pods/b')
  t.match(body.containers[0].usage.memory, /^[1-9]\d*[KM]i$/)
  await sh('b', 'dd if=/dev/zero of=/dev/shm/cache bs=1M count=8')
  const { memory } = (await api.request('GET', '/api/v1/nodes/two/proxy/stats/summary')).body.pods[0]
  t.ok(memory.rssBytes > 0 && memory.usageBytes - memory.rssBytes > 7e6, 'files count as usage, but not as RSS', memory)

  const { status } = await cluster.waitFor('ingress/b', ({ status }) => status.loadBalancer.ingress)
  const [{ ip, ports }] = status.loadBalancer.ingress
  t.equal(await (await fetch(`http://${ip}:${ports[0].port}`)).text(), 'b')
})

await t.test('a pod returns to the node that has its volume of the default StorageClass', async (t) => {
  const claim = (name, storageClassName) => ({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name },
    spec: { storageClassName, accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } },
  })
  const run = async (name, affinity) => {
    const pod = webPod(name)
    pod.spec.containers[0].volumeMounts = [{ name: 'data', mountPath: '/data' }]
    Object.assign(pod.spec, { affinity, volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] })
    await cluster.apply(pod)
    return (await cluster.waitFor(`pod/${name}`, 'Ready', { timeoutMs: 90_000 })).spec.nodeName
  }
  await cluster.apply(claim('data'))
  const node = await run('writer')
  await sh('writer', 'printf kept >/data/file')
  const preference = { matchFields: [{ key: 'metadata.name', operator: 'NotIn', values: [node] }] }
  t.equal(await run('reader', { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference }] } }), node)
  t.equal(await sh('reader', 'cat /data/file'), 'kept')
  for (const name of ['writer', 'reader']) await client.delete(`pod/${name}`)

  const immediate = { apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass', provisioner: 'kubernetes.io/host-path' }
  await cluster.apply([{ ...immediate, metadata: { name: 'immediate' } }, claim('early', 'immediate')])
  const failures = () => client.list('events', { fieldSelector: 'reason=ProvisioningFailed,involvedObject.name=early' })
  await until('the refusal', async () => (await failures()).some(({ message }) => message.includes('WaitForFirstConsumer')))
})

await t.test("traffic that leaves the cluster has the node's address", async (t) => {
  const outside = createServer(({ socket }, response) => response.end(socket.remoteAddress)).listen(8000, bridgeAddress)
  t.teardown(() => outside.close())
  await once(outside, 'listening')
  t.equal(await eventually('a', `${bridgeAddress}:8000`), one.address)
})

await t.test('a worker listens on no wildcard address', async (t) => {
  t.same(beyondLoopback(await one.ok('ss -Hlntu')), ['10.244.0.10:10053', `${one.address}:10250`])
})

await t.test('NetworkPolicy applies across hosts, and from the first packet of a new pod', async (t) => {
  const target = `${await ipOf('b')}:8080`
  const policy = (app, rules) => ({
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { name: app },
    spec: { podSelector: { matchLabels: { app } }, ...rules },
  })
  const policies = [
    policy('early', { policyTypes: ['Egress'] }),
    policy('b', { ingress: [{ from: [{ podSelector: { matchLabels: { trusted: 'yes' } } }] }] }),
  ]
  await cluster.apply(policies)
  await until('a is blocked', async () => (await get('a', target)) === '')
  await client.patch('pod/a', { metadata: { labels: { trusted: 'yes' } } })
  t.equal(await eventually('a', target), 'b')
  const early = webPod('early', 'two')
  early.spec.restartPolicy = 'Never'
  early.spec.containers[0].command = ['sh', '-c', `timeout 2 wget -qO- http://${await ipOf('a')}:8080 2>&- || printf blocked`]
  await cluster.apply(early)
  await cluster.waitFor('pod/early', 'Succeeded')
  t.match(await client.logs('pod/early'), 'blocked')
  await cluster.delete(policies)
})

await t.test('actors are supervised, and lost rules and routes come back', async (t) => {
  const troupe = async (...words) => (await two.troupe([...words, '--name', 'two']).exited).stdout
  await one.ok('nft flush ruleset; ip route flush proto 84')
  for (const actor of ['kubelet-two', 'proxy-two', 'dns']) await troupe('kill', actor)
  await until('restarts', async () =>
    JSON.parse(await troupe('ps', '--json')).every(({ state, restarts }) => state === 'running' && restarts === 1),
  )
  await cluster.apply(webService('a'))
  t.equal(await eventually('b', (await client.get('service/a')).spec.clusterIP), 'a')
  t.equal(await eventually('a', (await client.get('service/b')).spec.clusterIP), 'b')
})

await t.test("pods outlive the node's process, and return after a reboot", async (t) => {
  const { clusterIP } = (await client.get('service/b')).spec
  worker.kill('SIGKILL')
  await worker.exited
  t.equal(await eventually('a', clusterIP), 'b')
  await joinHost(two)
  await eventually('b', clusterIP)
  t.equal((await client.get('pod/b')).status.containerStatuses[0].restartCount, 0)
  await two.kill()
  await two.boot()
  await containerd.start()
  await joinHost(two)
  t.equal(await eventually('a', clusterIP), 'b')
})

await t.test('leave removes the node from its host, also through a symbolic link', async (t) => {
  t.match(await two.troupe(['leave']).exited, { code: 5, stderr: /is using it/ })
  await two.troupe(['down', '--name', 'two']).exited
  await two.ok('ln -s .local/share/troupe/node.two link')
  t.match(await two.troupe(['leave', '--data-dir', 'link']).exited, { code: 0 })
  t.notMatch(await two.ok('nft list tables; ip route; ip address; ls /etc/cni/net.d'), /troupe|10\.244\./)
  t.equal(await containerd.ctr(['containers', 'list', '-q']), '')
  t.notOk(existsSync(`${two.dir}/.local/share/troupe/node.two`))
  await client.delete('node/two')
  await until('the route is gone', async () => (await one.ok('ip route show proto 84')) === '')
})

await t.test("with an external pod network, the node uses the host's CNI configuration and adds no routes", async (t) => {
  const ipam = { type: 'host-local', subnet: '10.244.7.0/24', routes: [{ dst: '0.0.0.0/0' }] }
  await two.ok('cat >/etc/cni/net.d/20-own.conflist', {
    input: JSON.stringify({ cniVersion: '0.4.0', name: 'own', plugins: [{ type: 'ptp', ipam }] }),
  })
  await joinHost(two, [...args, '--node-name', 'own', '--pod-network', 'external'])
  await cluster.apply([webPod('c', 'own'), webService('c')])
  t.match(await ipOf('c'), '10.244.7.')
  t.equal(await eventually('c', (await client.get('service/c')).spec.clusterIP), 'c')
  for (const host of [one, two]) t.equal(await host.ok('ip route show proto 84'), '')
})

/** Stops the node "own". A running one would restore its rules, and so hide their removal. */
async function stopOwn() {
  t.match(await two.troupe(['down', '--name', 'own']).exited, { code: 0 })
  await client.delete('node/own')
}
const networkOfTwo = () => two.ok('nft list tables; ip -brief address show lo')

await t.test("leaving with an earlier node's data directory keeps the pods and network of a newer node of the same name", async (t) => {
  await stopOwn()
  await joinHost(two, [...args, '--node-name', 'own', '--data-dir', 'routed'])
  await cluster.apply(webPod('d', 'own'))
  const target = `${await ipOf('d')}:8080`
  t.equal(await eventually('a', target), 'd')
  await stopOwn()
  const before = await networkOfTwo()
  t.match(await two.troupe(['leave', '--node-name', 'own']).exited, { code: 0 })
  t.equal(await networkOfTwo(), before)
  t.equal(await two.ok(`timeout 20 busybox wget -qO- http://${target}`), 'd')
  t.match(await two.ok('ip route show proto 84; ls /etc/cni/net.d'), new RegExp(`via ${one.address}.*10-troupe.conflist`, 's'))
})

await t.test("a node with an external pod network neither uses an earlier node's network nor loses its own to it", async (t) => {
  const external = [...args, '--node-name', 'own', '--data-dir', 'external', '--pod-network', 'external']
  await t.rejects(joinHost(two, external), /exited with 5:.*10-troupe.conflist belongs to another node/s)
  await two.ok('mv /etc/cni/net.d/20-own.conflist /etc/cni/net.d/05-own.conflist')
  await joinHost(two, external)
  await until('its rules', async () => (await networkOfTwo()).includes('troupe-services'))
  await stopOwn()
  const before = await networkOfTwo()
  t.match(await two.troupe(['leave', '--data-dir', 'routed']).exited, { code: 0 })
  t.equal(await networkOfTwo(), before)
  t.equal(await two.ok('ip route show proto 84; ls /etc/cni/net.d'), '05-own.conflist\n')
  await two.ok('mv external moved')
  t.match(await two.troupe(['leave', '--data-dir', 'moved']).exited, { code: 0 })
  t.notMatch(await networkOfTwo(), /troupe|10\.244\./, 'a moved data directory still owns its network')
})
