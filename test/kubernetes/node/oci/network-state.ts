/** Describes each hop between a pod and the cluster's DNS, for the output of a failed test. */
import { execFile } from 'node:child_process'
import { Resolver } from 'node:dns/promises'
import { readFileSync } from 'node:fs'
import { toolPath } from '../../../../src/base/machine/host-tools.js'
import { familyOf } from '../../../support/troupe.js'

const timeoutMs = 60_000
const sockets = 'ss -tuanp exclude time-wait; grep -E "^(Ip|Udp):" /proc/net/snmp'
const routes = 'ip addr; ip route; ip neigh'
const lines = (items) => items.map((item) => JSON.stringify(item)).join('\n')

/** On a bail-out tap exits without draining its pipe, which cuts a long diagnostic short. Each process that passes one on must call this. */
export const writeStdoutSynchronously = () => process.stdout._handle?.setBlocking(true)

const output = (program, args) =>
  new Promise((resolve) =>
    execFile(program, args, { env: { PATH: toolPath() }, timeout: timeoutMs }, (error, stdout, stderr) =>
      resolve(stdout + (error?.message ?? stderr)),
    ),
  )

function namespacesMountedBy(pid): string[] {
  try {
    return readFileSync(`/proc/${pid}/mounts`, 'utf8').match(/\S+\/netns\/(router|nod\w+)(?= nsfs)/g) ?? []
  } catch {
    return []
  }
}

/** The router's and the nodes' namespaces are bound only in the runtime server's mount namespace. */
async function routerAndNodes() {
  const server = familyOf(process.pid).find(({ pid }) => namespacesMountedBy(pid).length > 0)
  if (!server) return 'No process has the namespaces mounted'
  const user = process.getuid() === 0 ? [] : [`--user=/proc/${server.pid}/ns/user`, '--preserve-credentials']
  const script = `echo "-- $0"; ${routes}; ${sockets}; nft list ruleset; conntrack -L -p udp | tail; conntrack -S`
  const describe = (path) => output('nsenter', [...user, `--net=/proc/${server.pid}/root${path}`, 'sh', '-c', script, path])
  return (await Promise.all(namespacesMountedBy(server.pid).map(describe))).join('\n')
}

/** The zone's own record needs only synced informers. A Service's also needs its Namespace and itself in their caches. */
async function askActor(cluster, names) {
  const resolver = new Resolver({ timeout: 10_000, tries: 1 })
  resolver.setServers([(await cluster.actors()).find(({ name }) => name === 'dns').details.address])
  const ask = async (name, type) => [name, await resolver.resolve(name, type).catch(({ code }) => code)]
  return lines(await Promise.all([ask('dns-version.cluster.local', 'TXT'), ...names.map((name) => ask(name, 'A'))]))
}

/** `pod` needs BusyBox. It and `service` are in the default namespace. A section that fails or hangs does not hide the others. */
export async function networkState({ cluster, api, pod, service, logs }): Promise<string> {
  const name = `${service}.default.svc.cluster.local`
  // The default addresses of the kube-dns Service and of its endpoint, the relay in the router.
  const lookups = `for server in 10.96.0.10 10.244.0.10; do echo "-- via $server"; nslookup -type=a ${name} $server; done`
  const script = `exec 2>&1; ls -l /etc/resolv.conf; cat /etc/resolv.conf /etc/nsswitch.conf; ${routes}; ${lookups}`
  const list = async (path, pick) => lines((await api.request('GET', path)).body.items.map((one) => [one.metadata.name, pick(one)]))
  const isRelevant = ({ role, restarts, problems }) => /dns|proxy|apiserver/.test(role) || restarts > 0 || problems
  const sections = {
    [`In ${pod}`]: async () => (await cluster.client.exec(`pod/${pod}`, ['sh', '-c', script])).stdout,
    'The DNS actor, queried directly': () => askActor(cluster, ['kubernetes.default.svc.cluster.local', name]),
    Actors: async () => lines((await cluster.actors()).filter(isRelevant)),
    Pods: () => list('/api/v1/pods', ({ spec, status }) => [spec.nodeName, status.podIP, status.phase]),
    Services: () => list('/api/v1/services', ({ spec }) => [spec.clusterIP, spec.ports]),
    EndpointSlices: () =>
      list('/apis/discovery.k8s.io/v1/endpointslices', (one) => [one.metadata.generation, one.metadata.labels, one.ports, one.endpoints]),
    "The host's sockets": () => output('sh', ['-c', sockets]),
    'Router and nodes': routerAndNodes,
    'The first and last log records': async () => lines(logs.filter((_, i) => i < 60 || i >= logs.length - 40)),
  }
  const late = new Promise((resolve) => setTimeout(resolve, timeoutMs, 'Timed out').unref())
  const texts = Object.entries(sections).map(async ([title, read]) => `== ${title}\n${await Promise.race([read().catch(String), late])}`)
  return (await Promise.all(texts)).join('\n')
}
