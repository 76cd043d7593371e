/**
 * Conformance tests for traffic from Pods to other Pods, Services and the API server. Each test is named after the upstream test that it
 * follows.
 */
import t, { type Test } from 'tap'
import { until } from '../../support/cluster.js'
import { noKubectl, run } from '../../support/kubectl.js'
import {
  answers,
  isOver,
  isReady,
  type Loose,
  podsPath,
  type RealPods,
  serve,
  shell,
  startRealPods,
  webServer,
} from '../../support/real-pods.js'

t.setTimeout(600_000)

const namespace = '/api/v1/namespaces/default'
const slices = '/apis/discovery.k8s.io/v1/namespaces/default/endpointslices'
const mergePatch = 'application/merge-patch+json'
const account = '/var/run/secrets/kubernetes.io/serviceaccount'

/** Runs a Pod with this container to completion and returns its log. */
async function printed({ create, settled, logs }: RealPods, name: string, container: Loose, spec: Loose = {}): Promise<string> {
  await create(name, { restartPolicy: 'Never', containers: [container], ...spec })
  await settled(name, 'over', isOver)
  return logs(name)
}

const endpointsOf = async ({ must }: RealPods, service: string): Promise<string[]> => {
  const { items } = await must(200, 'GET', `${slices}?labelSelector=kubernetes.io%2Fservice-name%3D${service}`)
  return (items as Loose[])
    .flatMap(({ endpoints, ports }) =>
      (endpoints ?? []).flatMap((one: Loose) => (ports ?? []).map(({ port }: Loose) => `${one.targetRef?.name}:${port}`)),
    )
    .sort()
}

/** Creates a Service without a selector and one EndpointSlice per target, then checks that each Service port reaches its target Pod. */
async function servesSlices(
  t: Test,
  pods: RealPods,
  name: string,
  targets: readonly { readonly pod: string; readonly port: number }[],
): Promise<void> {
  const client = await serve(pods, `${name}-client`)
  for (const pod of new Set(targets.map((target) => target.pod))) {
    const own = targets.filter((target) => target.pod === pod).map(({ port }) => port)
    const args = (port: number) => ['netexec', `--http-port=${port}`, `--udp-port=${port}`]
    await pods.create(pod, { containers: own.map((port) => ({ name: `c${port}`, image: 'agnhost', args: args(port) })) })
  }
  const ports = targets.map((_, i) => ({ name: `port-${i}`, port: 8000 + i, protocol: 'TCP' }))
  const { spec } = await pods.must(201, 'POST', `${namespace}/services`, { metadata: { name }, spec: { ports } })
  for (const [i, { pod, port }] of targets.entries()) {
    const { podIP } = (await pods.settled(pod, 'ready', isReady)).status
    await pods.must(201, 'POST', slices, {
      metadata: { name: `${name}-${i}`, labels: { 'kubernetes.io/service-name': name } },
      addressType: 'IPv4',
      endpoints: [{ addresses: [podIP] }],
      ports: [{ name: `port-${i}`, port, protocol: 'TCP' }],
    })
  }
  for (const [i, { pod }] of targets.entries()) t.ok(await answers(pods, client, { ip: spec.clusterIP, port: 8000 + i }, [pod]))
}

/** Checks that a hostNetwork Pod can reach another Pod. */
async function fromNode(t: Test, pods: RealPods, name: string, script: (ip: string) => string): Promise<void> {
  const { status } = await serve(pods, `${name}-1`)
  const container = { name: 'c', image: 'node', command: ['node', '-e', script(status.podIP)] }
  t.equal(await printed(pods, `${name}-from-node`, container, { hostNetwork: true }), `${name}-1`)
}

const verifies = `
const { readFileSync } = require('node:fs'), { get } = require('node:https'), crypto = require('node:crypto')
const [token, ca] = ['token', 'ca.crt'].map((name) => readFileSync('${account}/' + name, 'utf8'))
const read = (path) => new Promise((resolve, reject) => get(new URL(path, 'https://' + process.env.KUBERNETES_SERVICE_HOST),
  { ca, headers: { authorization: 'Bearer ' + token } }, (answer) => { let text = ''; answer.on('data', (part) => { text += part }).on('end', () => resolve(JSON.parse(text))) }).on('error', reject))
const parse = (part) => JSON.parse(Buffer.from(part, 'base64url'))
read('/.well-known/openid-configuration').then(async ({ issuer, jwks_uri }) => {
  const { keys } = await read(jwks_uri)
  const [head, body, signature] = token.split('.')
  const key = crypto.createPublicKey({ key: keys.find(({ kid }) => kid === parse(head).kid), format: 'jwk' })
  const isSigned = crypto.verify('sha256', Buffer.from(head + '.' + body), { key, dsaEncoding: 'ieee-p1363' }, Buffer.from(signature, 'base64url'))
  console.log(isSigned, parse(body).iss === issuer, parse(body).sub)
})`

const tests: Readonly<Record<string, (t: Test, pods: RealPods) => Promise<void>>> = {
  'OIDC Discovery (ServiceAccountIssuerDiscovery)': async (t, pods) => {
    const text = await printed(pods, 'verifier', { name: 'c', image: 'node', command: ['node', '-e', verifies] })
    t.equal(text, 'true true system:serviceaccount:default:default\n')
  },
  'Service Account Tokens Must AutoMount': async (t, pods) => {
    const text = await printed(pods, 'mounted', shell(`cd ${account}; cut -c1-2 token; head -1 ca.crt; cat namespace`))
    t.equal(text, 'ey\n-----BEGIN CERTIFICATE-----\ndefault')
  },
  'TokenRequestProjection should mount a projected volume with token using TokenRequest API.': async (t, pods) => {
    const source = { serviceAccountToken: { path: 'token', audience: 'somebody', expirationSeconds: 3600 } }
    const container = shell('cut -d. -f2 /v/token', { volumeMounts: [{ name: 'v', mountPath: '/v' }] })
    const text = await printed(pods, 'projected', container, { volumes: [{ name: 'v', projected: { sources: [source] } }] })
    t.match(JSON.parse(Buffer.from(text.trim(), 'base64url').toString()), {
      aud: ['somebody'],
      sub: 'system:serviceaccount:default:default',
    })
  },
  'Pods, service environment variables': async (t, pods) => {
    const { spec } = await pods.must(201, 'POST', `${namespace}/services`, {
      metadata: { name: 'fooservice' },
      spec: { ports: [{ port: 8765, targetPort: 8080 }], selector: { app: 'foo' } },
    })
    const at = spec.clusterIP
    // The kubelet sees a new Service only after a short delay.
    const text = await until('its variables', async () => {
      const found = await printed(pods, `env-${Date.now()}`, shell('env | grep ^FOOSERVICE | sort'))
      return found !== '' && found
    })
    t.same(text.trim().split('\n'), [
      `FOOSERVICE_PORT=tcp://${at}:8765`,
      `FOOSERVICE_PORT_8765_TCP=tcp://${at}:8765`,
      `FOOSERVICE_PORT_8765_TCP_ADDR=${at}`,
      'FOOSERVICE_PORT_8765_TCP_PORT=8765',
      'FOOSERVICE_PORT_8765_TCP_PROTO=tcp',
      `FOOSERVICE_SERVICE_HOST=${at}`,
      'FOOSERVICE_SERVICE_PORT=8765',
    ])
  },

  'EndpointSlice, multiple IPs, multiple ports': (t, pods) =>
    servesSlices(t, pods, 'slices', [
      { pod: 'slices-1', port: 8090 },
      { pod: 'slices-2', port: 8091 },
    ]),
  'EndpointSlice, single IP, multiple ports': (t, pods) =>
    servesSlices(t, pods, 'single', [
      { pod: 'single-1', port: 8090 },
      { pod: 'single-1', port: 8091 },
    ]),
  'Service, endpoints': async (t, pods) => {
    const { spec } = await pods.must(201, 'POST', `${namespace}/services`, {
      metadata: { name: 'ends' },
      spec: { selector: { app: 'ends' }, ports: [{ port: 80, targetPort: 8080 }] },
    })
    const has = (...names: string[]) => until(`endpoints ${names}`, async () => `${await endpointsOf(pods, 'ends')}` === `${names}`)
    await has()
    const client = await serve(pods, 'ends-1')
    await has('ends-1:8080')
    t.ok(await answers(pods, client, { ip: spec.clusterIP, port: 80 }, ['ends-1']))
    await serve(pods, 'ends-2')
    await has('ends-1:8080', 'ends-2:8080')
    t.ok(await answers(pods, client, { ip: spec.clusterIP, port: 80 }, ['ends-1', 'ends-2']))
    await pods.remove('ends-2')
    await has('ends-1:8080')
    await pods.remove('ends-1')
    t.ok(await has())
  },
  'Service, endpoints with multiple ports': async (t, pods) => {
    const ports = [
      { name: 'one', port: 80, targetPort: 'one' },
      { name: 'two', port: 81, targetPort: 'two' },
    ]
    await pods.must(201, 'POST', `${namespace}/services`, { metadata: { name: 'many' }, spec: { selector: { app: 'many' }, ports } })
    const has = (...names: string[]) => until(`endpoints ${names}`, async () => `${await endpointsOf(pods, 'many')}` === `${names}`)
    await has()
    await serve(pods, 'many-1', [{ name: 'one', containerPort: 8080 }])
    await has('many-1:8080')
    await serve(pods, 'many-2', [{ name: 'two', containerPort: 8081 }])
    await has('many-1:8080', 'many-2:8081')
    await pods.remove('many-1')
    await has('many-2:8081')
    await pods.remove('many-2')
    t.ok(await has())
  },
  'Service, should serve endpoints on same port and different protocols.': async (t, pods) => {
    const client = await serve(pods, 'same-1')
    const ports = [
      { name: 'tcp', port: 80, targetPort: 8080, protocol: 'TCP' },
      { name: 'udp', port: 80, targetPort: 8081, protocol: 'UDP' },
    ]
    const path = `${namespace}/services`
    const { spec } = await pods.must(201, 'POST', path, { metadata: { name: 'same' }, spec: { selector: { app: 'same' }, ports } })
    const to = { ip: spec.clusterIP, port: 80 }
    const served = (protocol: string, does: boolean) => answers(pods, client, { ...to, protocol }, does ? ['same-1'] : [])
    t.ok((await served('http', true)) && (await served('udp', true)))
    await pods.must(200, 'PATCH', `${path}/same`, { spec: { ports: [ports[0]] } }, mergePatch)
    t.ok((await served('udp', false)) && (await served('http', true)))
    await pods.must(200, 'PATCH', `${path}/same`, { spec: { ports: [ports[1]] } }, mergePatch)
    t.ok((await served('http', false)) && (await served('udp', true)))
  },

  'Networking, intra pod http': async (t, pods) => {
    const [one, two] = [await serve(pods, 'net-1'), await serve(pods, 'net-2')]
    for (const { metadata, status } of [one, two]) t.ok(await answers(pods, one, { ip: status.podIP, port: 8080 }, [metadata.name]))
    await t.test('Networking, intra pod udp', async (t) => {
      for (const { metadata, status } of [one, two])
        t.ok(await answers(pods, one, { ip: status.podIP, port: 8081, protocol: 'udp' }, [metadata.name]))
    })
  },
  'Networking, intra pod http, from node': (t, pods) =>
    fromNode(t, pods, 'reached', (ip) => `require('node:http').get('http://${ip}:8080/hostname', (answer) => answer.pipe(process.stdout))`),
  'Networking, intra pod http, from node by UDP': (t, pods) =>
    fromNode(
      t,
      pods,
      'heard',
      (ip) => `const socket = require('node:dgram').createSocket('udp4')
      socket.on('message', (text) => { process.stdout.write(text); socket.close() }).send('hostname', 8081, '${ip}')`,
    ),
  'Scheduling, HostPort matching and HostIP and Protocol not-matching': async (t, pods) => {
    const [{ metadata, status }] = (await pods.must(200, 'GET', '/api/v1/nodes')).items
    const nodeSelector = { 'kubernetes.io/hostname': metadata.labels['kubernetes.io/hostname'] }
    const nodeIp = status.addresses.find(({ type }: Loose) => type === 'InternalIP').address
    // Both ports are below the ephemeral range, from which any socket on this machine could take them.
    const hostPort = 14_323
    const at = (hostIP: string, protocol = 'TCP') => [{ containerPort: protocol === 'UDP' ? 8081 : 8080, hostPort, hostIP, protocol }]
    for (const [i, ports] of [at('127.0.0.1'), at(nodeIp), at(nodeIp, 'UDP')].entries()) {
      const name = `host-port-${i + 1}`
      await pods.create(name, { nodeSelector, containers: [{ ...webServer, ports }] })
      await pods.settled(name, 'ready', isReady)
    }
    const args = ['netexec', '--http-port=14324', '--udp-port=-1']
    await pods.create('on-node', { hostNetwork: true, containers: [{ name: 'c', image: 'agnhost', args }] })
    const onNode = await pods.settled('on-node', 'ready', isReady)
    for (const [i, [ip, protocol]] of [['127.0.0.1'], [nodeIp], [nodeIp, 'udp']].entries()) {
      const query = new URLSearchParams({ host: ip, port: String(hostPort), protocol: protocol ?? 'http', request: 'hostname', tries: '1' })
      const wanted = `host-port-${i + 1}`
      const dial = async () => (await pods.api.request('GET', `${podsPath}/${onNode.metadata.name}:14324/proxy/dial?${query}`)).body
      t.ok(await until(`${wanted} answers`, async () => (await dial())?.responses?.includes(wanted)))
    }
    await pods.create('host-port-4', { nodeSelector, containers: [{ ...shell('true'), ports: at(nodeIp) }] })
    const isPlaced = (pod: Loose) => pod.status.conditions?.find(({ type }: Loose) => type === 'PodScheduled')
    t.match(isPlaced(await pods.settled('host-port-4', 'judged', isPlaced)), { status: 'False', message: /free ports/ })
  },
  'Proxy through apiserver to a Service': async (t, pods) => {
    await serve(pods, 'proxied-1')
    const spec = { selector: { app: 'proxied' }, ports: [{ name: 'web', port: 80, targetPort: 8080 }] }
    await pods.must(201, 'POST', `${namespace}/services`, { metadata: { name: 'proxied' }, spec })
    const reached = (path: string) =>
      until(path, async () => (await pods.api.request('GET', `${namespace}/${path}/hostname`)).text === 'proxied-1')
    for (const path of [
      'services/proxied:web/proxy',
      'services/proxied:80/proxy',
      'services/http:proxied:web/proxy',
      'pods/proxied-1:8080/proxy',
    ])
      t.ok(await reached(path), path)
    const env = [{ name: 'SERVE_TLS_PORT_8443', value: 'by TLS' }]
    await pods.create('secure', { containers: [{ name: 'c', image: 'agnhost', args: ['porter'], env }] })
    const bySecure = async () => (await pods.api.request('GET', `${namespace}/pods/https:secure:8443/proxy/`)).text === 'by TLS'
    t.ok(await until('an answer by TLS', bySecure), 'https')
    const everyMethod = async (t: Test, path: string, text: string | RegExp) => {
      for (const method of ['DELETE', 'GET', 'OPTIONS', 'PATCH', 'POST', 'PUT'])
        for (const to of ['pods/proxied-1:8080/proxy', 'services/proxied:web/proxy'])
          t.match(await pods.api.request(method, `${namespace}/${to}${path}`), { status: 200, text }, `${method} ${to}`)
    }
    await t.test('Proxy, validate ProxyWithPath responses', (t) => everyMethod(t, '/echo?msg=it', 'it'))
    await t.test('Proxy, validate Proxy responses', (t) => everyMethod(t, '/', /^NOW: /))
  },
  'Kubectl, logs': async (t, pods) => {
    if (noKubectl()) return void t.plan(0, 'no kubectl')
    await pods.create('logger', {
      containers: [shell('for i in 1 2 3; do echo line $i; done; trap "exit 0" TERM; while :; do sleep 0.1; done')],
    })
    const log = async (...args: string[]) => (await run(['logs', 'logger', ...args], { kubeconfig: pods.kubeconfig })).stdout
    await until('all lines', async () => (await log()).includes('line 3'))
    t.equal(await log('--tail=1'), 'line 3\n')
    t.equal(await log('--limit-bytes=1'), 'l')
    t.match(await log('--tail=1', '--timestamps'), /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d+(Z|[+-]\d\d:\d\d) line 3\n$/)
    t.equal(await log('--since=24h'), 'line 1\nline 2\nline 3\n')
    t.ok(await until('they are older than a second', async () => (await log('--since=1s')) === ''))
  },
}

t.test('pods', async (t) => {
  const pods = await startRealPods(t, 2)
  if (!pods.hasNamespaces) {
    t.plan(0, 'containers have no files of their own here')
    return
  }
  t.jobs = 16
  await Promise.all(Object.entries(tests).map(([title, run]) => t.test(title, { buffered: true }, (t) => run(t, pods))))
})
