/** Run by ports.test.ts. A pod scrapes the components with its service account's token, as Prometheus does. */
import t from 'tap'
import { startCluster, until } from '../../support/cluster.js'
import { pod, userOf } from '../../support/network-cluster.js'
import { nodeProgramMount } from '../../support/oci.js'
import { repeated, total } from '../../support/series.js'

t.setTimeout(280_000)
const cluster = await startCluster(t, { runtime: 'oci', nodes: 2, addons: 'system', nodeMounts: [nodeProgramMount] })
const { kubectl, create } = userOf(cluster)
const test = (name, body) => t.test(name, { timeout: 200_000 }, body)

const volumeMounts = [{ name: 'host', mountPath: '/host', readOnly: true }]
const volumes = [{ name: 'host', hostPath: { path: '/' } }]
await create(
  pod(
    'scraper',
    { image: 'troupe.local/shell', command: ['sleep', '600'], volumeMounts },
    { nodeName: 'node-2', volumes, terminationGracePeriodSeconds: 0 },
  ),
)
await kubectl('wait --for=condition=Ready pod/scraper --timeout=120s')

/** Runs a script in the pod, with the host's Node. */
const inPod = (script, ...args) =>
  kubectl(
    'exec scraper -- sh -c',
    'cd /var/run/secrets/*/*/; CA=`cat ca.crt` TOKEN=`cat token` exec chroot /host "$@"',
    '-',
    process.execPath,
    '-e',
    script,
    ...args,
  )

const fetchAll = `const [token, ...urls] = process.argv.slice(1)
  const headers = token === 'none' ? {} : { authorization: 'Bearer ' + (token === 'own' ? process.env.TOKEN : token) }
  Promise.all(urls.map((url) => new Promise((resolve) => require(url.split(':')[0])
    .get(url, { headers, ca: process.env.CA }, async (r) => resolve({ status: r.statusCode, text: await require('stream/consumers').text(r) }))
    .on('error', ({ code }) => resolve({ status: code }))))).then((all) => console.log(JSON.stringify(all)))`
const get = async (token, ...urls) => JSON.parse(await inPod(fetchAll, token, ...urls))
const codes = async (token, ...urls) => (await get(token, ...urls)).map(({ status }) => status)
const [scheduler, controllers] = ['https://172.30.0.2:10259', 'https://172.30.0.2:10257']

await test('the scheduler and the controllers authorize a scrape, and never serve the API', async (t) => {
  const urls = [`${scheduler}/metrics`, `${controllers}/metrics`, `${scheduler}/healthz`, `${scheduler}/version`, `${controllers}/apis`]
  t.strictSame(await codes('none', ...urls), [403, 403, 200, 404, 403])
  t.strictSame(await codes('forged', ...urls), [401, 401, 200, 401, 401])
  t.strictSame(await codes('own', ...urls), [403, 403, 200, 404, 404])
  await kubectl('create clusterrole scraper --verb=get --non-resource-url=/metrics')
  await kubectl('create clusterrole nodes --verb=get --resource=nodes/metrics')
  for (const role of ['scraper', 'nodes'])
    await kubectl(`create clusterrolebinding ${role} --clusterrole=${role} --serviceaccount=default:default`)
  t.strictSame(await codes('own', ...urls), [200, 200, 200, 404, 404])
})

await test('each port has the series of its own actor', async (t) => {
  const lookUp = `const dns = require('dns').promises; dns.setServers(['10.96.0.10'])
    dns.resolveSrv('_https._tcp.kubernetes.default.svc.cluster.local').then(() => dns.resolve4('none.cluster.local')).catch(() => {})`
  await inPod(lookUp)
  await kubectl('expose pod scraper --port 80')
  const hosts = ['10.96.0.10:9153', '172.30.0.2:2381', '10.244.0.11:2381', '10.244.0.12:2381', '172.30.0.2:10249', '172.30.0.3:10249']
  const urls = [controllers, scheduler, 'https://172.30.0.3:10250', ...hosts.map((host) => `http://${host}`)].map((url) => `${url}/metrics`)
  await get('own', ...urls)
  const texts = (await get('own', ...urls)).map(({ text }) => text)
  const [manager, , kubelet, dns, ...rest] = texts
  for (const [i, text] of texts.entries()) {
    t.strictSame(repeated(text), [], urls[i])
    t.ok(total(text, 'process_cpu_seconds_total') > 0 && total(text, 'process_resident_memory_bytes') > 1e6, urls[i])
  }
  t.ok(total(manager, 'process_start_time_seconds') <= Date.now() / 1000, 'start times are not added up')
  t.ok(total(manager, 'workqueue_adds_total', { name: 'serviceaccount' }) > 0)
  t.equal(total(kubelet, 'kubelet_pod_worker_duration_seconds_count', { operation_type: 'create' }), 1)
  t.equal(total(kubelet, 'storage_operation_duration_seconds_count', { volume_plugin: 'kubernetes.io/host-path', status: 'success' }), 1)
  t.equal(total(dns, 'coredns_dns_requests_total', { type: 'SRV', proto: 'udp', zone: '.' }), 1)
  t.equal(total(dns, 'coredns_dns_responses_total', { rcode: 'NXDOMAIN' }), 1)
  const [stores, proxies] = [rest.slice(0, 3), rest.slice(3)]
  t.equal(total(stores.join(''), 'etcd_server_is_leader'), 1)
  for (const [i, text] of stores.entries()) t.equal(total(text, 'etcd_network_peer_sent_bytes_total', { To: `store-${i + 1}` }), undefined)
  t.ok(total(stores[0], 'etcd_network_peer_round_trip_time_seconds_count', { To: 'store-2' }) > 0)
  for (const text of proxies) t.ok(total(text, 'kubeproxy_sync_proxy_rules_duration_seconds_count') > 0)
  t.not(...proxies.map((text) => total(text, 'process_start_time_seconds')))
})

await test("each component's pod serves the metrics of its own actor, and no series is served twice", async (t) => {
  const addresses = () => kubectl('get pods -n kube-system -l component=etcd -o jsonpath={.items[*].status.podIP}')
  await until('the replicas have their addresses', async () => (await addresses()) === '10.244.0.11 10.244.0.12 172.30.0.2')
  const proxied = (target) => kubectl(`get --raw /api/v1/namespaces/kube-system/${target}/proxy/metrics`)
  const second = await proxied('pods/etcd-2-node-1:2381')
  t.strictSame(
    ['store-1', 'store-2'].map((To) => total(second, 'etcd_network_peer_sent_bytes_total', { To }) !== undefined),
    [true, false],
  )
  t.match(await proxied('pods/https:kube-controller-manager-node-1:10257'), /^workqueue_depth/m)
  t.match(await proxied('services/kube-dns:metrics'), /^coredns_dns_requests_total/m)
  t.match(await proxied('pods/etcd-node-1:10259'), /stands for a Troupe actor/)
  t.notMatch(await kubectl('get --raw /metrics'), /^scheduler_|name="serviceaccount"/m)
  t.notMatch(await kubectl('get --raw /api/v1/nodes/node-1/proxy/metrics'), /kubeproxy_/)
})

await test('an HTTP metrics port returns 404 for other paths', async (t) => {
  const paths = ['/version', '/metrics/../version', '/api/v1/secrets']
  t.strictSame(
    await codes('own', ...paths.map((path) => `http://172.30.0.2:2381${path}`), 'http://172.30.0.2:10256/metrics'),
    [404, 404, 404, 404],
  )
})

await test('the scrape of a paused component gets 503, which the API server does not count as its own error', async (t) => {
  const errors = async () => total(await kubectl('get --raw /metrics'), 'apiserver_request_total', { code: '5..' })
  const before = await errors()
  await cluster.chaos.inject({ type: 'pause', actors: 'scheduler' })
  await until('it is down', async () => (await codes('own', `${scheduler}/metrics`))[0] === 503)
  t.equal(await errors(), before)
})
