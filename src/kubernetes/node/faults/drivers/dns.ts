/** Redirects a pod's DNS queries to a proxy, which falsifies the matching ones and sends the others to the cluster's DNS server. */
import { randomBytes } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { connect } from 'node:net'
import type { DnsEffect } from '../../../../base/pod-effects.js'
import { readFrames, writeFrame } from '../../dns/drivers/frames.js'
import { readQuery, writeResponse } from '../../dns/drivers/wire.js'
import { type DnsResponse, emptyResponse, type Question } from '../../dns/message.js'
import type { Address } from '../../network/protocol.js'
import { matchesWildcard } from '../wildcard.js'
import type { FaultScope } from './scope.js'

const forwardTimeoutMs = 5_000
const forwardsMax = 256

export async function interceptDns(scope: FaultScope, effect: DnsEffect, server: Address): Promise<void> {
  const respond = (query: Uint8Array, protocol: 'udp' | 'tcp'): Uint8Array | undefined => {
    const response = falsify(query, effect, protocol)
    if (response) scope.meter.hits++
    return response
  }
  const udp = await scope.pod.sockets.bindUdp({ host: '127.0.0.1', port: 0 })
  scope.defer(() => udp.close())
  let forwards = 0
  udp.on('message', async (query, { address, port }) => {
    try {
      if (++forwards <= forwardsMax) udp.send(respond(query, 'udp') ?? (await forward(query, server)), port, address)
    } catch {
      // The client retries, as after any lost datagram.
    }
    forwards--
  })
  const tcpPort = await scope.listen('127.0.0.1', (client) => {
    const upstream = connect(server)
      .on('error', () => {})
      .once('close', () => client.destroy())
    client.once('close', () => upstream.destroy())
    readFrames(upstream, (response) => writeFrame(client, response, upstream))
    readFrames(client, (query) => {
      const response = respond(query, 'tcp')
      if (response) writeFrame(client, response, client)
      else writeFrame(upstream, query, client)
    })
  })
  const rules = Object.entries({ udp: udp.address().port, tcp: tcpPort }).map(
    ([protocol, port]) => `oifname "eth0" ${protocol} dport 53 redirect to :${port}`,
  )
  await scope.addTable({ queries: { hook: 'nat hook output priority -100', rules } })
}

async function forward(query: Uint8Array, { host, port }: Address): Promise<Uint8Array> {
  const socket = createSocket('udp4')
  socket.send(query, port, host)
  const [response] = await once(socket, 'message', { signal: AbortSignal.timeout(forwardTimeoutMs) }).finally(() => socket.close())
  return response
}

/** Undefined if the fault does not apply to the query. */
function falsify(bytes: Uint8Array, { action, patterns = [] }: DnsEffect, protocol: 'udp' | 'tcp'): Uint8Array | undefined {
  const query = readQuery(bytes)
  if (!query?.question) return undefined
  const name = query.question.name.toLowerCase()
  if (patterns.length > 0 && !patterns.some((pattern) => matchesWildcard(pattern.toLowerCase().replace(/\.$/, ''), name))) return undefined
  return writeResponse(query, action === 'error' ? emptyResponse('SERVFAIL') : randomAnswer(query.question), protocol)
}

function randomAnswer({ name, type }: Question): DnsResponse {
  if (type !== 'A' && type !== 'AAAA') return emptyResponse('NOERROR')
  const address = type === 'A' ? randomBytes(4).join('.') : Array.from({ length: 8 }, () => randomBytes(2).toString('hex')).join(':')
  return { ...emptyResponse('NOERROR'), answers: [{ name, ttl: 0, data: { type, address } }] }
}
