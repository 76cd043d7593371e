/** Tests that the work of the kubelet, the proxy and DNS follows an object's size, and never the product of two of its lists. */
import t from 'tap'
import { createRandom } from '../../../src/base/random.js'
import { Expansion } from '../../../src/kubernetes/api/pods/expansion.js'
import { podRequests } from '../../../src/kubernetes/api/scheduling/resources.js'
import { lookUp } from '../../../src/kubernetes/node/dns/zone.js'
import { admitPod } from '../../../src/kubernetes/node/kubelet/admission.js'
import { usedVolumes } from '../../../src/kubernetes/node/kubelet/claims.js'
import { createHostPorts } from '../../../src/kubernetes/node/kubelet/host-ports.js'
import { nestedMountPoints } from '../../../src/kubernetes/node/kubelet/volume-uses.js'
import { createSizeReporter } from '../../../src/kubernetes/node/proxy/oversized.js'
import { policyRules } from '../../../src/kubernetes/node/proxy/policy-table.js'
import { forwardingTable } from '../../../src/kubernetes/node/proxy/rules.js'
import { planCommand } from '../../../src/kubernetes/node/runtime/simulated-commands.js'
import { addressAt, many, readAtMost } from '../../support/many.js'
import type { Loose } from '../../support/resource-harness.js'
import { until } from '../../support/until.js'

const pod = (spec: Loose, status: Loose = {}): Loose => ({ metadata: { name: 'p', namespace: 'default', uid: 'p' }, spec, status })

t.test('a text with a million unclosed references is read once', async (t) => {
  const unclosed = '$('.repeat(1_000_000)
  t.ok(new Expansion().expand(`$(A) $$(A) $(B) $$${unclosed}`, new Map([['A', 'a']])) === `a $(A) $(B) $${unclosed}`)
})

t.test('a simulated script that is too long to split counts as an unknown program', async (t) => {
  t.equal(planCommand(['sh', '-c', `echo ${'\\"'.repeat(500_000)}; exit 1`]).runMs, undefined)
})

t.test('mounts are not searched for each volume', async (t) => {
  const volumeMounts = readAtMost(
    10,
    many(300, (i) => ({ name: `v${i}`, mountPath: i === 299 ? '/m0/inner' : `/m${i}` })),
  )
  const large = pod({ volumes: many(400, (i) => ({ name: `v${i}` })), containers: [{ name: 'c', volumeMounts }] })
  t.equal(usedVolumes({ config: { runtime: 'oci' } } as Loose, large).length, 300)
  t.strictSame(many(400, (i) => nestedMountPoints(large, `v${i}`)).flat(), ['inner'])
})

t.test("a pod's requests are summed without searching the statuses for each container", async (t) => {
  let reads = 0
  const containers = many(300, (i) => ({ name: `c${i}`, resources: { requests: { memory: '1' } } }))
  const containerStatuses = containers.map(({ name }) => ({
    allocatedResources: { memory: '2' },
    get name() {
      reads++
      return name
    },
  }))
  t.equal(podRequests(pod({ containers }, { containerStatuses })).get('memory'), 600)
  t.ok(reads <= 600, `${reads} reads`)
})

t.test('two pods with 30,000 host ports each are admitted unless a port is in both', async (t) => {
  const using = (first: number) => pod({ containers: [{ name: 'c', ports: many(30_000, (i) => ({ hostPort: first + i })) }] })
  const node: Loose = { metadata: { name: 'n' } }
  t.equal(admitPod(using(30_001), [using(1)], node), undefined)
  t.equal(admitPod(using(1), [using(30_000)], node)?.reason, 'NodePorts')
})

t.test("a pod's host ports are opened together", async (t) => {
  const sizes: number[] = []
  const apply = async (forwards: readonly unknown[]) => {
    sizes.push(forwards.length)
    return []
  }
  const prober = { tcp: async () => ({ ok: true }) }
  const context = { random: createRandom(1) }
  const hostPorts = createHostPorts({ context, node: 'n', nodeIp: '127.0.0.2', forwarder: { apply }, prober } as Loose)
  hostPorts.open(pod({ containers: [{ ports: many(500, (i) => ({ hostPort: i + 1, containerPort: 80 })) }] }), '127.0.0.3')
  await until('all are open', () => sizes.includes(1000))
  t.strictSame(sizes, [1000])
})

const ports = many(1000, (i) => ({ name: `p${i}`, port: i + 1, protocol: 'TCP' }))
const service = (name: string, spec: Loose): Loose => ({ metadata: { name, namespace: 'default', uid: name }, spec: { ports, ...spec } })
const slice = (of: string, addresses: number, own = ports): Loose => ({
  metadata: { namespace: 'default', labels: { 'kubernetes.io/service-name': of } },
  addressType: 'IPv4',
  endpoints: many(addresses, (i) => ({ addresses: [addressAt(i)] })),
  ports: own,
})

t.test('the proxy serves a Service with many ports, and reports one that needs too many rules', async (t) => {
  const services = [
    service('wide', { clusterIP: '10.96.0.1' }),
    service('huge', { clusterIP: '10.96.0.2', externalIPs: many(300, addressAt) }),
  ]
  const slices = [slice('wide', 1, readAtMost(10, ports)), slice('huge', 1)]
  const table = forwardingTable({ services, slices, node: 'n', nodeIp: '127.0.0.2', shared: true })
  t.equal(table.length, 1000)
  t.match(table.at(-1), { ip: '10.96.0.1', port: 1000, targets: [{ ip: '10.0.0.0', port: 1000 }] })
  const events: string[] = []
  const report = createSizeReporter({ event: (object: Loose, _type, reason) => events.push(`${object.metadata.name} ${reason}`) })
  report(services, slices)
  report(services, slices)
  t.strictSame(events, ['huge TooManyRules'])
})

t.test('a NetworkPolicy gets a rule for each peer and each port, not for each pair', async (t) => {
  const from = many(100, (i) => ({ ipBlock: { cidr: `${addressAt(i)}/32` } }))
  const policy: Loose = { metadata: { namespace: 'default', name: 'a' }, spec: { podSelector: {}, ingress: [{ from, ports }] } }
  const pods = [pod({ nodeName: 'n', containers: [] }, { podIP: '10.9.0.1' })]
  const { chains } = policyRules({ node: 'n', policies: [policy], pods, namespaces: [] }).table
  const peers = Object.entries(chains).find(([name]) => name.startsWith('Ingress-policy-'))?.[1].rules ?? []
  const [match, target = ''] = peers.at(-1)?.split(' jump ') ?? []
  t.strictSame([peers.length, match], [100, 'ip saddr 10.0.0.99/32'])
  t.strictSame(chains[target]?.rules.slice(999), ['meta l4proto 6 th dport 1000 accept'])
})

t.test('DNS does not pair each address of a headless Service with each port', async (t) => {
  const slices = [slice('db', 100, readAtMost(20, ports))]
  const source: Loose = { hasNamespace: () => true, service: () => service('db', { clusterIP: 'None' }), slices: () => slices }
  const answers = (name: string, type: string) =>
    lookUp('cluster.local', source, { name: `${name}.default.svc.cluster.local`, type })?.answers
  t.equal(answers('db', 'A')?.length, 100)
  t.strictSame(
    answers('_p999._tcp.db', 'SRV')?.map(({ data }: Loose) => data.port),
    many(100, () => 1000),
  )
})
