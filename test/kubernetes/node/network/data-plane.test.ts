/** The pod network with the real kernel, ip and nft, in a user namespace. A pod here is a bare network namespace. */
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync, rmdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { text } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { loopbackForPods, routerAddresses } from '../../../../src/base/cluster-names.js'
import { openToPods } from '../../../../src/base/machine/internal-servers.js'
import { dnsPod } from '../../../../src/kubernetes/api/pods/cluster-dns.js'
import { createAgents } from '../../../../src/kubernetes/apiserver/drivers/agents.js'
import { createOutbound } from '../../../../src/kubernetes/apiserver/drivers/outbound.js'
import { createProber } from '../../../../src/kubernetes/node/kubelet/drivers/prober.js'
import { connectNetwork } from '../../../../src/kubernetes/node/network/drivers/client.js'
import { controlPlaneDialer, nodeDialer, workloadDialer } from '../../../../src/kubernetes/node/network/drivers/dial.js'
import { namespaceSockets } from '../../../../src/kubernetes/node/network/drivers/namespace-sockets.js'
import { openPodNetwork } from '../../../../src/kubernetes/node/network/drivers/pod-network.js'
import { hostSockets as host } from '../../../../src/kubernetes/node/network/drivers/relay.js'
import { openRouter } from '../../../../src/kubernetes/node/network/drivers/router.js'
import { policyRules } from '../../../../src/kubernetes/node/proxy/policy-table.js'
import { serviceRules } from '../../../../src/kubernetes/node/proxy/service-table.js'
import { certifyLocalhost } from '../../../../src/kubernetes/node/runtime/drivers/process/agnhost/localhost.js'
import { many } from '../../../support/many.js'
import { enterOwnNetwork } from '../../../support/own-network.js'

const outside = '198.51.100.1'
const engineHost = '198.51.100.254'
await enterOwnNetwork({
  tools: ['nft', 'conntrack'],
  setup: [
    'link add lan up type veth peer name far',
    'link set far up',
    `addr add ${outside}/24 dev lan`,
    'route add default via 198.51.100.2',
  ],
})
t.setTimeout(300_000)
const directory = '/run'
execFileSync('mount', ['-t', 'tmpfs', 'tmpfs', directory])
process.env.TROUPE_STATE_DIR = `${directory}/state`

const nodes = [1, 2].map((n) => ({ name: `node-${n}`, ip: `172.30.0.${n + 1}`, podCidr: `10.244.${n}.0/24` }))
const config = {
  socket: `${directory}/net.sock`,
  gateway: '172.30.0.1',
  ranges: ['172.30.0.0/24', '10.244.0.0/16', '10.96.0.0/16'],
  serviceCidr: '10.96.0.0/16',
  // The second node is announced by its rules.
  nodes: nodes.slice(0, 1),
  apiServers: [{ host: '127.0.0.1', port: 6443 }],
  dns: { ip: '10.244.0.10', server: { host: '127.0.0.1', port: 5353 } },
  hasProxies: true,
  hostLoopbackPorts: [7001, 7002],
}
const network = await openPodNetwork({ runDirectory: directory, config })
const client = connectNetwork(config.socket)
const router = { connect: (address) => network.dial(address) }
const pods = []
const cleanups = [() => network.close()]
t.teardown(() => Promise.all(cleanups.map((cleanup) => cleanup())))

/** Answers with its name and the client's address, over TCP and UDP. */
async function serve(sockets, name, port, host = '0.0.0.0') {
  const tcp = await sockets.listen({ host, port })
  tcp.unref().on('connection', (socket) =>
    socket
      .on('error', () => {})
      .unref()
      .end(`${name} ${socket.remoteAddress}`),
  )
  const udp = await sockets.bindUdp({ host, port })
  udp.unref().on('message', (_, from) => udp.send(`${name} ${from.address}`, from.port, from.address))
}

async function sync({ services = [], policies = [] } = {}) {
  const namespaces = ['default', 'other', 'kube-system'].map((name) => ({ metadata: { name, labels: { name } } }))
  const rulesOf = (node) => ({
    node,
    services: serviceRules({ node, services, slices: services.map(({ slice }) => slice) }),
    policies: policyRules({ node: node.name, policies, namespaces, pods: [...pods, dnsPod(config.dns.ip)] }),
  })
  return (await Promise.all(nodes.map((node) => client.request('rules', rulesOf(node))))).flat()
}

async function startPod(name, number, namespace = 'default') {
  const node = `node-${number}`
  const ip = `10.244.${number}.${10 + pods.length}`
  const spec = { nodeName: node, containers: [{ ports: [{ name: 'admin', containerPort: 81 }] }] }
  pods.push({ metadata: { name, namespace, uid: name, labels: { name } }, spec, status: { podIP: ip } })
  const child = spawn('unshare', ['-n', 'sh', '-c', 'echo; exec cat'])
  await once(child.stdout, 'data')
  const sockets = namespaceSockets(`/proc/${child.pid}/ns/net`)
  cleanups.push(sockets.close, () => child.kill())
  await network.attach(name, { node, namespace, name, uid: name, ip, hostNetwork: false }, child.pid)
  for (const port of [80, 81]) await serve(sockets, name, port)
  return { ...sockets, ip, node }
}

function service(clusterIP, targets, { protocol = 'TCP', nodePort, status, ...spec } = {}) {
  const slice = {
    metadata: { namespace: 'default', labels: { 'kubernetes.io/service-name': clusterIP } },
    addressType: 'IPv4',
    ports: [{ protocol, port: 80 }],
    endpoints: targets.map(({ ip, node, hints }) => ({ addresses: [ip], nodeName: node, hints })),
  }
  return {
    metadata: { namespace: 'default', name: clusterIP },
    spec: { clusterIP, ports: [{ protocol, port: 8, nodePort }], ...spec },
    status,
    slice,
  }
}

const policy = (name, type, ...rules) => ({
  metadata: { namespace: 'default', name },
  spec: { podSelector: { matchLabels: { name } }, policyTypes: [type], [type.toLowerCase()]: rules },
})
const get = (from, host, port = 80) =>
  from
    .connect({ host, port })
    .then(text)
    .catch((error) => error.code)
const isDropped = (...args) => Promise.race([get(...args).then(() => false), delay(300, true)])
async function backends(...args) {
  const answers = []
  for (let i = 0; i < 30; i++) answers.push((await get(...args)).split(' ')[0])
  return [...new Set(answers)].sort().join()
}
async function udpClient(from) {
  const socket = (await from.bindUdp({ host: '0.0.0.0', port: 0 })).unref()
  return async (host, port) => {
    socket.send('?', port, host)
    return String((await once(socket, 'message', { signal: AbortSignal.timeout(20_000) }))[0])
  }
}

await sync()
const [a, b, c] = await Promise.all([startPod('a', 1), startPod('b', 1), startPod('c', 2, 'other')])
await serve(host, 'api', 6443, '127.0.0.1')
await serve(host, 'dns', 5353, '127.0.0.1')
await serve(host, 'outside', 9000)

t.test('pods reach each other without NAT, the API server and DNS', async (t) => {
  t.equal(await get(a, b.ip), `b ${a.ip}`)
  t.equal(await get(a, c.ip), `c ${a.ip}`)
  t.match(await get(c, config.gateway, 6443), /^api/)
  t.match(await get(c, config.dns.ip, 53), /^dns/)
  t.match(await (await udpClient(a))(config.dns.ip, 53), /^dns/)
  t.equal(await get(a, '10.244.9.9'), 'EHOSTUNREACH')
  t.notMatch(String(execFileSync('ip', ['route'])), /10\.244|172\.30/, 'the host has no new route')
  t.equal(String(execFileSync('nft', ['list', 'ruleset'])), '', 'and no rule')
})

t.test("pods reach the host's servers, and of its loopback only the named ports", async (t) => {
  const { host: address } = routerAddresses
  for (const port of [7000, 7001]) await serve(host, 'private', port, '127.0.0.1')
  await serve(host, 'six', 7002, '::1').catch(() => {})
  for (const port of [1, 255, 256, 65_535]) await serve(host, `port-${port}`, port)
  const send = await udpClient(c)
  for (const port of [1, 255, 256, 65_535]) {
    t.equal(await get(a, address, port), `port-${port} ${outside}`)
    t.equal(await send(address, port), `port-${port} ${outside}`)
  }
  t.match(await get(router, address, 9000), /^outside/, 'so do webhook calls and Ingresses with such an endpoint')
  t.equal(await get(a, address, 7001), 'private 127.0.0.1')
  t.equal(await send(address, 7001), 'private 127.0.0.1')
  t.match(await get(a, address, 7002), /^six/)

  const isClosed = async (ip, port) => t.match(await get(a, ip, port), /^(ECONN|EHOSTUNREACH|ENETUNREACH|$)/, `${ip}:${port}`)
  const closed = [address, config.gateway, routerAddresses.ingress, '255.0.27.88', '127.254.0.1', '169.254.2.2']
  for (const ip of closed) await isClosed(ip, 7000)
  for (const port of [5353, 6443]) await isClosed(address, port)
  await isClosed(config.gateway, 9000)
  const socket = (await a.bindUdp({ host: '0.0.0.0', port: 0 })).unref()
  for (const port of [7000, 9000]) socket.send('?', port, address)
  t.match(String((await once(socket, 'message'))[0]), /^outside/, 'the datagram for the loopback got no reply')

  execFileSync('ip', ['link', 'set', 'lan', 'down'])
  t.equal(await get(a, address, 9000), `outside ${outside}`, 'an interface that is down still has its address')
  await isClosed(address, 7000)

  await serve(host, 'second', 7443, loopbackForPods)
  await isClosed(address, 7443)
  mkdirSync(`${directory}/second-cluster`)
  // Other servers have taken the last two ports while their clusters are stopped.
  for (const port of [7443, 7000, 9000]) openToPods(port, `${directory}/second-cluster`)
  t.match(await get(a, address, 7443), /^second/, 'an API server that the user has opened')

  execFileSync('ip', ['addr', 'flush', 'dev', 'lan'])
  // The servers would take the pod for a local client.
  for (const port of [7000, 9000, 256]) await isClosed(address, port)
  t.equal(await get(a, address, 7001), 'private 127.0.0.1', 'on a machine that has only its loopback')
  t.match(await get(a, address, 7443), /^second/)
  rmdirSync(`${directory}/second-cluster`)
  await isClosed(address, 7443)
  execFileSync('ip', ['addr', 'add', `${outside}/24`, 'dev', 'lan'])
  execFileSync('ip', ['-batch', '-'], { input: 'link set lan up\nroute replace default via 198.51.100.2\n' })
})

t.test("in a container, host.docker.internal leads to the engine's host", async (t) => {
  execFileSync('ip', ['addr', 'add', `${engineHost}/32`, 'dev', 'lo'])
  await serve(host, 'engine', 9001, engineHost)
  writeFileSync(`${directory}/hosts`, `127.0.0.1 localhost\n${engineHost} host.docker.internal\n`)
  execFileSync('mount', ['--bind', `${directory}/hosts`, '/etc/hosts'])
  writeFileSync('/run/.containerenv', '')
  t.match(await get(a, routerAddresses.engineHost, 9001), /^engine/)
  t.notMatch(await get(a, routerAddresses.host, 9001), /^engine/, 'host.troupe.internal is where Troupe was started')
  process.env.TROUPE_CONTAINER = '1'
  t.match(await get(a, routerAddresses.host, 9001), /^engine/, 'which is outside the container of `up --in`')
  delete process.env.TROUPE_CONTAINER
})

t.test("an engine in a virtual machine leads pods only to the named ports of the user's loopback", async (t) => {
  Object.assign(process.env, { TROUPE_CONTAINER: '1', TROUPE_VIRTUAL_ENGINE: '1' })
  t.teardown(() => {
    delete process.env.TROUPE_CONTAINER
    delete process.env.TROUPE_VIRTUAL_ENGINE
  })
  const inMachine = await openRouter(`${directory}/in-machine`, config)
  t.teardown(inMachine.close)
  for (const address of [routerAddresses.host, routerAddresses.engineHost, engineHost])
    t.notMatch(await get(inMachine.sockets, address, 9001), /^engine/, address)
  t.match(await get(inMachine.sockets, routerAddresses.host, 7001), /^private/)
  for (const name of [engineHost, `::ffff:${engineHost}`])
    await t.rejects(workloadDialer(config)({ host: name, port: 9001 }), /--host-loopback-port 9001$/, name)
})

t.test("an Ingress's backend or a Node's address reaches no more of the host than a pod does", async (t) => {
  writeFileSync(`${directory}/names`, `127.0.0.1 localhost alias.test\n::1 six.test\n0.0.0.0 zero.test\n${outside} lan.test\n`)
  execFileSync('mount', ['--bind', `${directory}/names`, '/etc/hosts'])
  t.teardown(() => execFileSync('umount', ['/etc/hosts']))
  const dial = workloadDialer(config)
  const fetch = (name, port) =>
    dial({ host: name, port })
      .then(text)
      .catch(({ message }) => message)
  const names = ['localhost', 'alias.test', 'six.test', 'zero.test', '127.1', '0x7f000001', '0']
  const addresses = ['127.0.0.1', '127.128.0.1', loopbackForPods, '0.0.0.0', '::', '::1', '::1%lo', '::ffff:127.0.0.1', '::ffff:7f00:1']
  for (const name of [...names, ...addresses]) t.match(await fetch(name, 7000), /--host-loopback-port 7000$/, name)
  for (const name of ['host.troupe.internal', 'Host.Docker.Internal.']) t.notMatch(await fetch(name, 7000), /private/, name)
  for (const name of ['localhost', '127.0.0.1', 'host.troupe.internal']) t.match(await fetch(name, 7001), /^private/, name)
  for (const name of [outside, 'lan.test', 'host.troupe.internal']) t.equal(await fetch(name, 9000), `outside ${outside}`, name)
  t.match(await fetch(b.ip, 80), /^b /)
  t.match(await text(await controlPlaneDialer(config)({ host: '127.0.0.1', port: 7000 })), /^private/, "an administrator's webhook")
})

t.test('pods reach a load balancer on the loopback, on its own port and on the port of the host', async (t) => {
  const balancer = service('10.96.0.2', [c], { status: { loadBalancer: { ingress: [{ ip: '127.254.3.4' }] } } })
  balancer.metadata.annotations = { 'cloud.troupe.dev/host-ports': '8:20008' }
  await sync({ services: [balancer] })
  for (const from of [a, c]) for (const port of [8, 20_008]) t.match(await get(from, '127.254.3.4', port), /^c /)
  t.match(await get(a, '127.254.3.4', 10_256), 'ECONNREFUSED', "the address does not lead to the node's own ports")
  await sync()
})

t.test('pods reach the ingress at its address and at every node, which learns who they are', async (t) => {
  const listener = (await host.listen({ host: '127.0.0.1', port: 18_080 })).unref()
  listener.on('connection', (socket) =>
    socket.once('data', async () => socket.end(await client.query('ingressClient', { sourcePort: socket.remotePort }))),
  )
  const ask = (from, ip) => from.connect({ host: ip, port: 88 }).then((socket) => socket.write('?') && text(socket), String)
  await client.request('ingressPorts', { ports: [{ port: 88, hostPort: 18_080 }] })
  for (const ip of [routerAddresses.ingress, nodes[0].ip, nodes[1].ip]) t.equal(await ask(a, ip), a.ip, ip)
  t.match(await ask(router, nodes[0].ip), /ECONNREFUSED/, 'the ingress cannot call itself')

  const node = network.nodes()[0]
  await network.attach('agent', { node: 'node-1', uid: 'agent', hostNetwork: true }, process.pid)
  t.equal(await ask(c, nodes[0].ip), c.ip)
  await serve(node.sockets, 'agent', 88)
  t.match(await get(c, nodes[0].ip, 88), /^agent/, 'a hostNetwork pod keeps its port')
  await network.detach('agent')

  await client.request('ingressPorts', { ports: [] })
  for (const ip of [routerAddresses.ingress, nodes[1].ip]) t.match(await ask(a, ip), /ECONNREFUSED/)
})

t.test('cluster IPs', async (t) => {
  const hinted = [b, c].map((pod) => ({ ...pod, hints: { forNodes: [{ name: pod.node }] } }))
  const services = [
    service('10.96.0.2', [b, c]),
    service('10.96.0.3', [a]),
    service('10.96.0.4', []),
    service('10.96.0.5', [b, c], { sessionAffinity: 'ClientIP' }),
    service('10.96.0.6', [b], { internalTrafficPolicy: 'Local' }),
    service('10.96.0.7', hinted),
    service('10.96.0.8', [b], { protocol: 'SCTP' }),
  ]
  await sync({ services })
  t.equal(await backends(a, '10.96.0.2', 8), 'b,c')
  t.equal(await get(c, '10.96.0.3', 8), `a ${c.ip}`, 'keep the source address')
  t.equal(await get(a, '10.96.0.3', 8), `a ${nodes[0].ip}`, 'hairpin')
  t.equal(await get(a, '10.96.0.4', 8), 'ECONNREFUSED', 'no endpoints')
  t.equal(await get(a, '10.96.0.2', 9), 'ECONNREFUSED', 'no such port')
  t.equal(await backends(a, '10.96.0.6', 8), 'b')
  t.ok(await isDropped(c, '10.96.0.6', 8), 'no local endpoint')
  t.equal(await backends(a, '10.96.0.7', 8), 'b', 'topology hints')
  const chosen = await backends(a, '10.96.0.5', 8)
  t.match(chosen, /^[bc]$/, 'session affinity')
  await sync({ services: [service('10.96.0.5', [a, b, c], { sessionAffinity: 'ClientIP' })] })
  t.equal(await backends(a, '10.96.0.5', 8), chosen, 'which survives a new endpoint')
  t.equal(await get(a, '10.96.0.2', 8), 'EHOSTUNREACH', 'a deleted Service')
})

t.test('NodePorts, external IPs and load balancers', async (t) => {
  const status = { loadBalancer: { ingress: [{ ip: '198.51.100.9' }] } }
  const services = [
    service('10.96.0.2', [c], { nodePort: 30001, externalIPs: ['198.51.100.8'], status, loadBalancerSourceRanges: [`${a.ip}/32`] }),
    service('10.96.0.3', [c], { nodePort: 30002, externalTrafficPolicy: 'Local', healthCheckNodePort: 30003 }),
    service('10.96.0.4', [c], { nodePort: 6443 }),
    service('10.96.0.5', [c], { status: { loadBalancer: { ingress: [{ ip: '127.0.0.9' }] } } }),
  ]
  t.match(await sync({ services }), [{ address: 'TCP/127.0.0.1:6443', message: /EADDRINUSE/ }])
  t.equal(await get(router, nodes[0].ip, 30001), `c ${nodes[0].ip}`)
  t.equal(await get(a, nodes[1].ip, 30002), `c ${a.ip}`, 'Local keeps the source address')
  t.ok(await isDropped(router, nodes[0].ip, 30002))
  for (const port of [30001, 30002]) t.match(await get(host, '127.0.0.1', port), /^c /)
  t.match(await get(host, '127.0.0.9', 8), /^c /)
  for (const ip of ['198.51.100.8', '198.51.100.9']) t.match(await get(a, ip, 8), /^c /)
  t.ok(await isDropped(b, '198.51.100.9', 8), 'outside the source ranges')
  const prober = createProber(nodeDialer(config.socket, 'node-1'))
  const health = ({ ip }) => prober.http({ scheme: 'http', host: ip, port: 30003, path: '/', headers: [], timeoutMs: 20_000 })
  t.match(await Promise.all(nodes.map(health)), [{ message: /503/ }, { message: /"localEndpoints":1/ }])
  await sync()
  t.equal(await get(host, '127.0.0.1', 30001), 'ECONNREFUSED')
})

t.test('a UDP flow moves when its endpoint is replaced', async (t) => {
  const [fromPod, fromHost] = await Promise.all([a, host].map(udpClient))
  for (const [name, pod] of Object.entries({ b, c })) {
    await sync({ services: [service('10.96.0.2', [pod], { protocol: 'UDP', nodePort: 30001 })] })
    t.equal(await fromPod('10.96.0.2', 8), `${name} ${a.ip}`)
    t.match(await fromHost('127.0.0.1', 30001), `${name} `)
  }
})

t.test('a table larger than one netlink message', async (t) => {
  await sync({ services: Array.from({ length: 500 }, (_, i) => service(`10.96.${1 + (i >> 8)}.${i & 255}`, [b, c])) })
  t.equal(await backends(a, '10.96.2.200', 8), 'b,c')
})

t.test('ingress policies', async (t) => {
  const services = [service('10.96.0.2', [b])]
  const allow = (...rules) => sync({ services, policies: [policy('b', 'Ingress', ...rules)] })
  await allow()
  t.same(await Promise.all([isDropped(a, b.ip), isDropped(c, '10.96.0.2', 8)]), [true, true])
  t.match(await get(b, a.ip), /^a /, 'replies pass')
  t.match(await get(b, '10.96.0.2', 8), /^b /, 'the pod reaches itself')
  t.match(await text(await network.dial({ node: b.node, host: b.ip, port: 80 })), /^b /, 'probes pass')
  const cases = {
    podSelector: [{ from: [{ podSelector: {} }] }, [a, 80], [c, 80]],
    namespaceSelector: [{ from: [{ namespaceSelector: { matchLabels: { name: 'other' } } }] }, [c, 80], [a, 80]],
    ipBlock: [{ from: [{ ipBlock: { cidr: '0.0.0.0/0', except: [nodes[0].podCidr] } }, { ipBlock: { cidr: '::/0' } }] }, [c, 80], [a, 80]],
    'named port': [{ ports: [{ port: 'admin' }] }, [a, 81], [a, 80]],
    'port range': [{ ports: [{ port: 70, endPort: 80 }, { protocol: 'UDP' }] }, [a, 80], [a, 81]],
    'a chain of ports': [{ from: [{ podSelector: {} }], ports: many(80, (i) => ({ port: i + 1 })) }, [a, 80], [a, 81]],
    'another chain of ports': [{ from: [{ podSelector: {} }], ports: many(80, (i) => ({ port: i + 2 })) }, [a, 81], [c, 81]],
  }
  for (const [name, [rule, allowed, denied]] of Object.entries(cases)) {
    await allow(rule)
    t.match(await get(allowed[0], b.ip, allowed[1]), /^b /, `${name} allows`)
    t.ok(await isDropped(denied[0], b.ip, denied[1]), `${name} denies`)
  }
})

t.test('equal pod selectors in policies of two namespaces each select their own namespace', async (t) => {
  const rule = { from: [{ podSelector: {} }] }
  const policies = [policy('b', 'Ingress', rule), { ...policy('b', 'Ingress', rule), metadata: { namespace: 'other', name: 'b' } }]
  const otherB = await startPod('other-b', 1, 'other')
  pods.at(-1).metadata.labels.name = 'b'
  await sync({ policies })
  t.match([await get(a, b.ip), await get(c, otherB.ip)], [/^b /, /^other-b /])
  t.same(await Promise.all([isDropped(c, b.ip), isDropped(a, otherB.ip)]), [true, true])
})

t.test('egress policies hold from the first packet of a new pod', async (t) => {
  const dns = { to: [{ namespaceSelector: {}, podSelector: { matchLabels: { 'k8s-app': 'kube-dns' } } }], ports: [{ port: 53 }] }
  const policies = [policy('d', 'Egress', dns)]
  await sync({ policies })
  const starting = startPod('d', 1)
  t.equal(await Promise.race([starting, delay(500, 'waiting')]), 'waiting')
  await sync({ policies })
  const d = await starting
  t.ok(await isDropped(d, a.ip))
  t.match(await get(d, config.dns.ip, 53), /^dns/)
  await sync()
  t.match(await get(d, a.ip), /^a /)
})

t.test('hostPorts last as long as the sandbox', async (t) => {
  t.same(
    await client.request('hostPorts', { uid: 'd', mappings: [{ protocol: 'TCP', hostIP: '', hostPort: 8080, containerPort: 80 }] }),
    [],
  )
  t.match(await get(host, '127.0.0.1', 8080), /^d /)
  t.equal(await get(c, nodes[0].ip, 8080), `d ${c.ip}`)
  t.match(await text(await network.dial({ node: 'node-1', host: '127.0.0.1', port: 8080 })), /^d /)
  await network.detach('d')
  t.same([await get(host, '127.0.0.1', 8080), await get(c, nodes[0].ip, 8080)], ['ECONNREFUSED', 'ECONNREFUSED'])
})

t.test('the control plane reaches pods', async (t) => {
  await serve(c, 'private', 82, '127.0.0.1')
  t.equal(await text(await network.dial({ sandbox: 'c', host: 'localhost', port: 82 })), 'private 127.0.0.1')
  const pair = certifyLocalhost()
  const echo = createServer(pair, (request, response) => request.pipe(response.setHeader('connection', 'close')))
  const listener = await c.listen({ host: c.ip, port: 83 })
  listener.unref().on('connection', (socket) => echo.emit('connection', socket))
  const outbound = createOutbound(createAgents(controlPlaneDialer(config)))
  const body = 'x'.repeat(3 << 20)
  const post = (port, name = 'localhost') =>
    outbound.request({ url: `https://${name}`, ca: pair.cert }, { method: 'POST', body, at: { host: c.ip, port }, timeoutMs: 20_000 })
  t.equal((await post(83)).body.length, body.length)
  await t.rejects(post(83, 'hook.other.svc'), { details: { reason: /x509: certificate is valid for localhost/ } })
  await t.rejects(post(82), { details: { reason: `dial tcp ${c.ip}:82: connect: connection refused` } })
})

const which = (tool) => String(spawnSync('sh', ['-c', 'command -v "$0"', tool]).stdout).trim()

t.test(
  'egress through slirp4netns',
  { skip: which('slirp4netns') ? network.warnings[0]?.message : 'slirp4netns is missing: apt-get install slirp4netns' },
  async (t) => {
    t.match(await get(a, outside, 9000), /^outside/)
    t.match(await (await udpClient(a))(outside, 9000), /^outside/)
  },
)

t.test(
  'egress through pasta',
  { skip: which('pasta') ? network.warnings[0]?.message : 'pasta is missing: apt-get install passt' },
  async (t) => {
    mkdirSync(`${directory}/bin`)
    const recorder = `#!/bin/sh\necho "$@" >${directory}/arguments; exec ${which('pasta')} "$@"`
    writeFileSync(`${directory}/bin/pasta`, recorder, { mode: 0o755 })
    for (const tool of ['ip', 'nft', 'setpriv', 'nsenter', 'unshare', 'sh', 'cat']) symlinkSync(which(tool), `${directory}/bin/${tool}`)
    process.env.PATH = `${directory}/bin`
    const second = await openRouter(`${directory}/second`, config)
    t.teardown(second.close)
    t.equal(second.egressProblem, undefined)
    t.match(readFileSync(`${directory}/arguments`, 'utf8'), / \/proc\/\d+\/ns\/net$/m, 'a path that its AppArmor profile allows')
    t.match(await get(second.sockets, routerAddresses.host, 9000), /^outside/)
    execFileSync('ip', ['addr', 'add', '198.51.100.3/24', 'dev', 'lan'])
    t.match(await get(second.sockets, '198.51.100.3', 9000), /^outside/)
  },
)
