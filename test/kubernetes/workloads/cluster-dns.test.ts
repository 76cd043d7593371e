/**
 * Conformance tests for cluster DNS. Each test is named after the upstream test that it follows. Pods resolve names as ordinary programs
 * do, through the C library and /etc/resolv.conf, and use Node's resolver to check specific record types.
 */
import t, { type Test } from 'tap'
import { until } from '../../support/cluster.js'
import { found, http, local, makeService, namespace, output, settledName } from '../../support/pod-names.js'
import { answers, isReady, isRoot, type Loose, type RealPods, serve, startRealPods, webServer } from '../../support/real-pods.js'

t.setTimeout(600_000)

const mergePatch = 'application/merge-patch+json'

const records = (pods: RealPods, pod: Loose, name: string, type: string): Promise<Loose> =>
  output(pods, pod, `node -e 'require("dns").resolve("${name}", "${type}", (e, r) => console.log(JSON.stringify(e ? e.code : r)))'`).then(
    JSON.parse,
  )

/** Creates a headless Service and a backing Pod that sets `hostname` and `subdomain`. Returns the Pod once it is ready. */
async function named(pods: RealPods, name: string): Promise<Loose> {
  await makeService(pods, name, { clusterIP: 'None', selector: { app: name }, ports: [http] })
  await pods.create(`${name}-pod`, { hostname: `${name}-host`, subdomain: name, containers: [webServer] }, { labels: { app: name } })
  return pods.settled(`${name}-pod`, 'ready', isReady)
}

const tests: Readonly<Record<string, (t: Test, pods: RealPods) => Promise<void>>> = {
  'DNS, cluster: the API server has a name': async (t, pods) => {
    const pod = await serve(pods, 'asks-cluster')
    const { spec } = await pods.must(200, 'GET', `${namespace}/services/kubernetes`)
    for (const name of ['kubernetes.default', 'kubernetes.default.svc', `kubernetes.default.${local}`])
      t.equal(await found(pods, pod, name), spec.clusterIP, name)
    t.equal(await found(pods, pod, 'nowhere.default'), '')
  },
  'DNS, cluster: a Pod knows itself by /etc/hosts': async (t, pods) => {
    const pod = await named(pods, 'self')
    const { podIP } = pod.status
    for (const name of [`self-host.self.default.${local}`, 'self-host'])
      t.match(await output(pods, pod, `getent -s files hosts ${name}`), new RegExp(`^${podIP}\\s`), name)
  },
  'DNS, services': async (t, pods) => {
    const [one, two] = [await serve(pods, 'backed-1'), await serve(pods, 'backed-2')]
    const selector = { app: 'backed' }
    const { spec } = await makeService(pods, 'plain', { selector, ports: [http] })
    await makeService(pods, 'headless', { clusterIP: 'None', selector, ports: [http] })
    const addresses = [one.status.podIP, two.status.podIP].sort().join(' ')
    for (const name of [`headless.default.${local}`, 'headless.default.svc']) t.ok(await settledName(pods, one, name, addresses), name)
    t.equal(await found(pods, one, `plain.default.${local}`), spec.clusterIP)
    t.match(await records(pods, one, `_http._tcp.plain.default.${local}`, 'SRV'), [{ port: 80, name: `plain.default.${local}` }])
    const ofPods = await records(pods, one, `_http._tcp.headless.default.${local}`, 'SRV')
    t.same([ofPods.length, ofPods[0].port], [2, 8080])
    t.equal(await found(pods, one, ofPods[0].name).then((ip) => addresses.includes(ip)), true)
    const reverse = spec.clusterIP.split('.').reverse().join('.')
    t.same(await records(pods, one, `${reverse}.in-addr.arpa`, 'PTR'), [`plain.default.${local}`])
    t.ok(await answers(pods, one, { ip: 'plain', port: 80 }, ['backed-1', 'backed-2']), 'the Service name reaches both Pods')
  },
  'DNS, PQDN for services': async (t, pods) => {
    const pod = await serve(pods, 'partial-1')
    const selector = { app: 'partial' }
    const { spec } = await makeService(pods, 'short', { selector, ports: [http] })
    await makeService(pods, 'shortless', { clusterIP: 'None', selector, ports: [http] })
    for (const end of ['', '.default', '.default.svc']) {
      t.ok(await settledName(pods, pod, `short${end}`, spec.clusterIP), `short${end}`)
      t.ok(await settledName(pods, pod, `shortless${end}`, pod.status.podIP), `shortless${end}`)
    }
  },
  'DNS, resolve the hostname': async (t, pods) => {
    const pod = await named(pods, 'one')
    const other = await serve(pods, 'asks-hostname')
    t.ok(await settledName(pods, other, `one-host.one.default.${local}`, pod.status.podIP))
    t.equal(await output(pods, pod, 'hostname'), 'one-host')
  },
  'DNS, resolve the subdomain': async (t, pods) => {
    const pod = await named(pods, 'sub')
    const other = await serve(pods, 'asks-subdomain')
    for (const name of ['sub', 'sub-host.sub']) t.ok(await settledName(pods, other, `${name}.default.${local}`, pod.status.podIP), name)
  },
  'DNS, for ExternalName Services': async (t, pods) => {
    const pod = await serve(pods, 'asks-alias')
    const path = `${namespace}/services/alias`
    await makeService(pods, 'alias', { type: 'ExternalName', externalName: 'foo.example.com' })
    const aliasIs = (name: string) => until(name, async () => `${await records(pods, pod, `alias.default.${local}`, 'CNAME')}` === name)
    t.ok(await aliasIs('foo.example.com'))
    await pods.must(200, 'PATCH', path, { spec: { externalName: 'bar.example.com' } }, mergePatch)
    t.ok(await aliasIs('bar.example.com'))
    const { spec } = await pods.must(200, 'PATCH', path, { spec: { type: 'ClusterIP', externalName: null, ports: [http] } }, mergePatch)
    t.ok(await settledName(pods, pod, `alias.default.${local}`, spec.clusterIP))
  },
  'DNS, custom dnsConfig': async (t, pods) => {
    const options = [{ name: 'ndots', value: '1' }]
    await pods.create('custom', {
      dnsPolicy: 'None',
      dnsConfig: { nameservers: ['1.1.1.1'], searches: ['resolv.conf.local'], options },
      restartPolicy: 'Never',
      containers: [{ name: 'c', image: 'busybox', command: ['cat', '/etc/resolv.conf'] }],
    })
    await pods.settled('custom', 'over', ({ status }) => status.phase === 'Succeeded')
    t.equal(await pods.logs('custom'), 'search resolv.conf.local\nnameserver 1.1.1.1\noptions ndots:1\n')
  },
}

t.test('cluster DNS', async (t) => {
  const pods = await startRealPods(t, 2)
  if (!pods.hasNamespaces || !isRoot) {
    t.plan(0, 'containers have no files of their own here, or Services no ports below 1024')
    return
  }
  t.jobs = 8
  await Promise.all(Object.entries(tests).map(([title, run]) => t.test(title, { buffered: true }, (t) => run(t, pods))))
})
