/** Runs CoreDNS and Troupe's DNS with one Corefile against one API server, and queries them. */
import { spawn, spawnSync } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { connect } from 'node:net'
import { buffer } from 'node:stream/consumers'
import packet from 'dns-packet'
import { dnsActor } from '../../../src/kubernetes/node/dns/actor.js'
import { addressResponse } from '../../../src/kubernetes/node/dns/addresses.js'
import { createNameSockets, dnsPorts } from '../../../src/kubernetes/node/dns/drivers/sockets.js'
import { emptyResponse } from '../../../src/kubernetes/node/dns/message.js'
import { realContext } from '../../kubernetes/node/support/kubelet-harness.js'

export const version = /CoreDNS-(\S+)/.exec(String(spawnSync('coredns', ['-version']).stdout))?.[1]
/** Whether CoreDNS is the release from 2021, which is the only one on conda-forge. */
export const isOld = version === '1.8.4'

/**
 * The address of all servers. It is not a loopback address, because it must be valid as the endpoint of kube-dns, from which CoreDNS learns
 * its own name.
 */
export const ip = '192.0.2.53'
export const ports = { coredns: 53, troupe: 54, outside: 55 }

/**
 * kubeadm's Corefile, with a local upstream resolver. It leaves out the plugins that answer no queries, and the cache, which would lower
 * the TTLs.
 */
const corefile = (connection = '') => `.:53 {
    errors
    kubernetes cluster.local in-addr.arpa ip6.arpa {
       ${connection}
       pods insecure
       fallthrough in-addr.arpa ip6.arpa
       ttl 30
    }
    forward . ${ip}:${ports.outside}
    loadbalance
}`

const metadata = { namespace: 'kube-system', name: 'kube-dns', labels: { 'kubernetes.io/service-name': 'kube-dns' } }
const objects = [
  { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace: 'kube-system', name: 'coredns' }, data: { Corefile: corefile() } },
  { apiVersion: 'v1', kind: 'Service', metadata, spec: { ports: [{ port: 53 }] } },
  { apiVersion: 'discovery.k8s.io/v1', kind: 'EndpointSlice', metadata, addressType: 'IPv4', endpoints: [{ addresses: [ip] }] },
]

async function answerOutside({ question }) {
  const name = question.name.toLowerCase()
  if (name === 'www.example.test') return addressResponse(question, ['192.0.2.1', '192.0.2.2'], 60)
  return emptyResponse(name === 'broken.example.test' ? 'SERVFAIL' : 'NXDOMAIN')
}

export async function startServers(t, cluster): Promise<void> {
  await cluster.apply(objects)
  const cwd = t.testdir({
    kubeconfig: cluster.kubeconfig,
    Corefile: corefile(`kubeconfig kubeconfig ${JSON.parse(cluster.kubeconfig)['current-context']}`),
  })
  const outside = createNameSockets([])
  await outside.serve({ ip, port: ports.outside }, answerOutside)
  const coredns = spawn('coredns', ['-quiet'], { cwd, stdio: ['ignore', 2, 2] })
  const { context, stop } = realContext('dns', 'dns')
  const troupe = await dnsActor.init(
    context,
    { ip, port: ports.troupe, domain: 'cluster.local', kubeconfig: `${cwd}/kubeconfig` },
    dnsPorts,
  )
  t.teardown(() => Promise.all([coredns.kill('SIGKILL'), stop(), troupe.terminate(), outside.close()]))
}

export async function exchange(port: number, { name, type, protocol = 'tcp', edns = 0 }) {
  const additionals = edns ? [{ type: 'OPT', name: '.', udpPayloadSize: edns }] : []
  const query = { type: 'query', id: 7, flags: packet.RECURSION_DESIRED, questions: [{ name, type }], additionals }
  if (protocol === 'tcp') return packet.streamDecode(await buffer(connect(port, ip).end(packet.streamEncode(query))))
  const socket = createSocket('udp4')
  socket.send(packet.encode(query), port, ip)
  const [message] = await once(socket, 'message').finally(() => socket.close())
  return packet.decode(message)
}
