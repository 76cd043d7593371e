/** Run by cluster.test.ts. */
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import t from 'tap'
import { createCluster, openImageStore } from '../../../../src/library/index.js'
import { startCluster } from '../../../support/cluster.js'
import { denyIngress, eventually, fromHost, nodePortService, pod, readinessProbe, userOf } from '../../../support/network-cluster.js'
import { nodeProgramMount } from '../../../support/oci.js'
import { programsOf } from '../../../support/troupe.js'

await (await openImageStore()).import(process.env.ARCHIVE)
const options = {
  runtime: 'oci',
  nodes: 2,
  replicas: 1,
  addons: 'ingress',
  hostLoopbackPorts: [7001, 7002],
  dataDir: `${tmpdir()}/cluster`,
}
const cluster = await startCluster(t, {
  ...options,
  nodeMounts: [nodeProgramMount],
  kubeControllerManager: { 'cluster-cidr': '10.8.0.0/16' },
  kubeApiServer: { 'service-cluster-ip-range': '10.9.0.0/16' },
})
const { kubectl, create, portForward } = userOf(cluster)
const httpd = (name, more = {}) => ({
  image: 'busybox',
  command: ['sh', '-c', `cd /tmp; echo -n ${name} >index.html; httpd -p 127.0.0.1:81; exec httpd -f`],
  readinessProbe,
  ...more,
})
const wget = (from, url) => kubectl(`exec ${from} -- sh -c`, `timeout 3 wget -qO- ${url} || echo failed`)
const test = (name, body) => t.test(name, { timeout: 300_000 }, body)

async function allPathsWork(t) {
  await eventually(t, () => fromHost(30_080), /^web$/, 'NodePort')
  await eventually(t, () => fromHost(8080), /^client$/, 'hostPort')
  await eventually(t, () => wget('client', 'web'), /^web$/, 'a Service by name, across nodes')
  await eventually(t, () => wget('agent', 'web'), /^web$/, 'from a hostNetwork pod')
}

test('pods, Services and DNS', async (t) => {
  const onLoopback = { readinessProbe: { ...readinessProbe, httpGet: { host: '127.0.0.1', port: 81 } } }
  await create(
    pod('web', httpd('web'), { nodeName: 'node-1' }),
    pod('client', httpd('client', { ports: [{ containerPort: 80, hostPort: 8080 }] }), { nodeName: 'node-2' }),
    pod('agent', httpd('agent', onLoopback), { nodeName: 'node-2', hostNetwork: true, dnsPolicy: 'ClusterFirstWithHostNet' }),
    nodePortService('web', { port: 80, nodePort: 30_080 }),
  )
  await allPathsWork(t)
  await eventually(t, () => kubectl('get pods -o wide'), /agent +1\/1.* 172\.30\.0\.3 .*\n.* 10\.8\.2\..*\n.* 10\.8\.1\./, 'addresses')
  t.equal(await wget('web', '172.30.0.3'), 'agent')
})

test('the in-cluster API', async (t) => {
  // BusyBox's TLS lacks ECDSA, so the pod borrows the host's Node.
  const script =
    "require('https').get({ host: process.env.KUBERNETES_SERVICE_HOST, path: '/livez', ca: process.env.CA }, (r) => r.pipe(process.stdout))"
  const command = ['sh', '-c', 'CA=`cat /var/run/secrets/*/*/ca.crt` chroot /host "$0" -e "$1"', process.execPath, script]
  const volumeMounts = [{ name: 'host', mountPath: '/host', readOnly: true }]
  await create(
    pod(
      'caller',
      { image: 'busybox', command, volumeMounts },
      { restartPolicy: 'Never', volumes: [{ name: 'host', hostPath: { path: '/' } }] },
    ),
  )
  await eventually(t, () => kubectl('logs caller'), /^ok$/, 'with a verified certificate')
})

test('the ports of the kubelet and kube-proxy', async (t) => {
  t.match(JSON.parse(await wget('web', '172.30.0.3:10256/healthz')), { healthy: true, lastUpdated: /^2/ })
  t.equal(await wget('agent', '127.0.0.1:10249/proxyMode'), 'nftables')
  await kubectl('create clusterrole scraper --verb=get --resource=nodes/healthz,nodes/log,nodes/metrics --resource-name=node-2')
  await kubectl('create clusterrolebinding scraper --clusterrole=scraper --serviceaccount=default:default')
  const script = `const get = (node, path, headers = { authorization: 'Bearer ' + process.env.TOKEN }) => new Promise((resolve) =>
      require('https').get({ host: '172.30.0.' + node, port: 10250, path, headers, ca: process.env.CA },
        (response) => resolve(response.resume().statusCode)))
    Promise.all([get(3, '/healthz'), get(3, '/logs/'), get(3, '/healthz', {}), get(2, '/healthz'), get(3, '/pods'), get(3, '/version'),
      get(3, '/metrics/resource'), get(3, '/metrics/cadvisor'), get(3, '/stats/summary'), get(3, '/exec/default/web/c?command=id')])
      .then((codes) => console.log(codes.join(' ')))`
  const shell = 'cd /var/run/secrets/*/*/; CA=`cat ca.crt` TOKEN=`cat token` chroot /host "$0" -e "$1"'
  const volumeMounts = [{ name: 'host', mountPath: '/host', readOnly: true }]
  const container = { image: 'busybox', command: ['sh', '-c', shell, process.execPath, script], volumeMounts }
  await create(
    pod('scraper', container, { nodeName: 'node-1', restartPolicy: 'Never', volumes: [{ name: 'host', hostPath: { path: '/' } }] }),
  )
  await eventually(
    t,
    () => kubectl('logs scraper'),
    /^200 200 403 403 403 403 200 200 403 403\s*$/,
    'only what the role allows, and never the API',
  )

  const logs = (path) => kubectl(`get --raw /api/v1/nodes/node-1/proxy/logs/pods/${path}`)
  const [directory] = /default_scraper_[^/]+\//.exec(await logs(''))
  const [, name] = /href="(.*)"/.exec(await logs(directory))
  t.match(await logs(`${directory}${name}0.log`), / stdout F 200 200 /)
  t.match(await logs(`${directory}${name}1.log`), /NotFound/)
})

test('nodes and the host by name', async (t) => {
  for (const [port, address] of [
    [7000, '127.0.0.1'],
    [7001, '127.0.0.1'],
    [7002, '0.0.0.0'],
  ])
    createServer((_, response) => response.end('host'))
      .listen(port, address)
      .unref()
  await create(pod('on-node', { image: 'busybox', command: ['sleep', '600'] }, { nodeName: 'node-2', hostNetwork: true }))
  for (const from of ['web', 'on-node']) {
    await eventually(t, () => wget(from, 'node-2'), /^agent$/, `the node from ${from}`)
    t.same(await Promise.all(['troupe.internal:7001', 'docker.internal:7002'].map((url) => wget(from, `host.${url}`))), ['host', 'host'])
    t.match(await wget(from, 'host.troupe.internal:7000'), /^failed/)
  }
  const endpoint = await kubectl('get endpointslice kubernetes -o jsonpath={.endpoints[0].addresses[0]}')
  for (const name of [endpoint, 'node-3', '172.30.0.4']) t.equal(await kubectl(`get --raw /readyz --tls-server-name=${name}`), 'ok', name)
})

test('an Ingress from a pod', async (t) => {
  await kubectl('create ingress web --rule=web.localhost/*=web:80')
  await eventually(t, () => kubectl('get ingress web'), / 127\.0\.0\.1,172\.30\.0\.252 /, 'the status has an address for pods')
  await eventually(t, () => wget('client', 'web.localhost:18080'), /^web$/, 'by name')
  for (const address of ['172.30.0.252:18080', 'node-1:18080', 'node-2:18080', 'node-1'])
    t.equal(await wget('client', `--header Host:web.localhost ${address}`), 'web', address)
  const allow = (range) => kubectl(`annotate --overwrite ingress web nginx.ingress.kubernetes.io/allowlist-source-range=${range}`)
  await allow('127.0.0.0/8')
  await eventually(t, () => wget('client', 'web.localhost'), /^failed.*403/s, 'a pod does not pass as the host')
  await allow('10.8.2.0/24')
  await eventually(t, () => wget('client', 'web.localhost'), /^web$/, 'it has its own address')
})

test('names from the ConfigMap coredns-custom', async (t) => {
  // It turns each query into a response with one address record, 192.0.2.7.
  const script = `const socket = require('dgram').createSocket('udp4', (query, from) => {
    query.write('8180000100010000', 2, 'hex')
    socket.send([query, Buffer.from('c00c00010001000000050004c0000207', 'hex')], from.port, from.address)
  }).bind(53)`
  const volumeMounts = [{ name: 'host', mountPath: '/host', readOnly: true }]
  const container = { image: 'busybox', command: ['chroot', '/host', process.execPath, '-e', script], volumeMounts }
  await create(pod('stub', container, { volumes: [{ name: 'host', hostPath: { path: '/' } }] }))
  await kubectl('expose pod stub --port=53 --protocol=UDP --cluster-ip=10.9.0.53')
  const data = {
    'sso.override': 'rewrite name sso.example.test web.default.svc.cluster.local\nwhoami',
    'corp.server': 'corp.test:53 {\n forward . 10.9.0.53\n}',
  }
  await create({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace: 'kube-system', name: 'coredns-custom' }, data })
  await eventually(t, () => wget('client', 'sso.example.test.'), /^web$/, 'a rewrite')
  await eventually(t, () => kubectl('exec client -- nslookup -type=a db.corp.test.'), /192\.0\.2\.7/, 'a stub domain behind a Service')
  await eventually(t, () => kubectl('-n kube-system get events'), /Warning +InvalidDNSConfig .*sso.override:2: .*whoami/, 'an event')
  t.match(await kubectl('-n kube-system get configmap coredns -o jsonpath={.data.Corefile}'), /kubernetes cluster.local/)
})

test('a Service name may start with a digit', async (t) => {
  await kubectl('expose pod web --name=1web --port=80')
  await eventually(t, () => wget('client', '1web'), /^web$/, 'and resolves')
})

test("only port-forward reaches a pod's localhost", async (t) => {
  t.equal(await portForward('web', 81), 'web')
  t.equal(await kubectl('get --raw /api/v1/namespaces/default/services/web:80/proxy/'), 'web')
  t.match(await kubectl('get --raw /api/v1/namespaces/default/pods/web:81/proxy/'), /^Error/)
})

test('a new Node gets a pod range', async (t) => {
  await create({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'extra' } })
  await eventually(t, () => kubectl('get node extra -o jsonpath={.spec.podCIDR}'), /^10\.8\.255\.0\/24$/, 'from the top')
})

test('rules survive the actors, and return after the runtime server', async (t) => {
  await create({
    ...denyIngress,
    spec: { podSelector: { matchLabels: { app: 'client' } }, ingress: [{ from: [{ ipBlock: { cidr: '172.30.0.1/32' } }] }] },
  })
  const denied = () => wget('web', '172.30.0.3:8080')
  await eventually(t, denied, /^failed/, 'the policy is enforced')
  await Promise.all(['proxy-node-1', 'proxy-node-2', 'kubelet-node-2', 'dns', 'apiserver'].map((name) => cluster.kill(name)))
  t.same([await fromHost(30_080), await fromHost(8080)], ['web', 'client'], 'without a gap')
  await allPathsWork(t)

  process.kill(programsOf(process.pid).findLast(({ command }) => command.includes('oci/server.')).pid, 'SIGKILL')
  await eventually(t, () => kubectl('get pod client'), /1\/1 +Running +1/, 'pods restart')
  await allPathsWork(t)
  await eventually(t, () => wget('client', 'web.localhost'), /^web$/, 'the Ingress')
  t.match(await denied(), /^failed/)
  await kubectl('delete networkpolicy deny')
  await eventually(t, denied, /^client$/, 'the policy is lifted')
})

test('host ports must be port numbers, on a runtime that can use them', async (t) => {
  for (const port of [0, 65_536, '80']) await t.rejects(createCluster({ hostLoopbackPorts: [port] }), /port numbers from 1 to 65535/)
  await t.rejects(createCluster({ runtime: 'sim', hostLoopbackPorts: [80] }), /omitted with the sim runtime/)
})

test('a data directory keeps its ranges', async (t) => {
  await cluster.stop()
  await t.rejects(createCluster(options), /created with --cluster-cidr=10\.8\.0\.0\/16/)
})
