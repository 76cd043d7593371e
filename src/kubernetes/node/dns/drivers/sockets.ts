/** The NameSockets port on UDP and TCP sockets. */

import { randomInt } from 'node:crypto'
import { createSocket, type Socket as UdpSocket } from 'node:dgram'
import { createServer, type Server, type Socket } from 'node:net'
import { CodedError, messageOf } from '../../../../base/errors.js'
import { findEngineHost } from '../../../../base/machine/engine-host.js'
import { nodeTransport } from '../../../client/drivers/node-kubeconfig.js'
import type { DnsPorts } from '../actor.js'
import { type DnsResponse, emptyResponse } from '../message.js'
import type { NameSockets, Query } from '../sockets.js'
import { readFrames, writeFrame } from './frames.js'
import { queryResolvers, type ResolversOptions } from './resolvers.js'
import { type ReadQuery, readQuery, readResponse, writeQuery, writeResponse } from './wire.js'

/** The maximum number of queries in flight. Further queries get SERVFAIL. */
const queriesMax = 1_000
const connectionsMax = 256
const idleMs = 10_000

type QueryHandler = (query: Query) => Promise<DnsResponse | Uint8Array>

/** `servers` overrides the host's resolvers. */
export function createNameSockets(servers?: ResolversOptions['servers'], podNetwork?: ResolversOptions['podNetwork']): NameSockets {
  const closing: (() => void)[] = []
  const except: { ip: string; port: number }[] = []
  const resolvers = { except, servers, podNetwork }
  let inFlight = 0

  /** Returns the encoded response to a query. */
  async function responseTo(answer: QueryHandler, query: ReadQuery, bytes: Uint8Array, protocol: Query['protocol']): Promise<Uint8Array> {
    const { question, refusal } = query
    if (!question || inFlight >= queriesMax) return writeResponse(query, emptyResponse(refusal), protocol)
    inFlight++
    try {
      const found = await answer({ question, protocol, bytes })
      return found instanceof Uint8Array ? found : writeResponse(query, found, protocol)
    } finally {
      inFlight--
    }
  }
  return {
    async serve({ ip, port }, answer, responded) {
      async function respond(bytes: Uint8Array, protocol: Query['protocol']): Promise<Uint8Array | undefined> {
        const startedAt = performance.now()
        const query = readQuery(bytes)
        if (!query) return undefined
        const response = await responseTo(answer, query, bytes, protocol)
        const { question, wantsDnssec = false } = query
        const refusal = question ? undefined : query.refusal
        responded?.({
          question,
          refusal,
          protocol,
          wantsDnssec,
          queryBytes: bytes.length,
          response,
          elapsedMs: performance.now() - startedAt,
        })
        return response
      }
      const udp = await listenUdp(ip, port, (bytes) => respond(bytes, 'udp'))
      const tcp = await listenTcp(ip, port, (bytes) => respond(bytes, 'tcp')).catch((error) => {
        udp.close()
        throw error
      })
      except.push({ ip, port })
      closing.push(
        () => udp.close(),
        () => tcp.close(),
      )
    },
    async forward({ bytes, protocol }, upstreams) {
      // Use a new random ID, because anyone who saw the client's query knows its ID.
      const own = Buffer.from(bytes)
      own.writeUInt16BE(randomInt(65_536), 0)
      const answer = await queryResolvers(own, protocol, upstreams.servers, resolvers)
      if (!answer) return undefined
      const result = Buffer.from(answer)
      result.set(bytes.subarray(0, 2), 0)
      return result
    },
    async resolve(question, { servers: upstreams, isTcp }) {
      const query = writeQuery(randomInt(65_536), question)
      let answer = await queryResolvers(query, isTcp ? 'tcp' : 'udp', upstreams, resolvers)
      if (answer && isTruncated(answer)) answer = await queryResolvers(query, 'tcp', upstreams, resolvers)
      return answer && readResponse(answer)
    },
    async close() {
      for (const close of closing.splice(0)) close()
    },
  }
}

const isTruncated = (response: Uint8Array): boolean => ((response[2] ?? 0) & 0x02) !== 0

const cannotListen = (error: NodeJS.ErrnoException): CodedError =>
  new CodedError(error.code ?? 'Unknown', messageOf(error), { cause: error })

function listenUdp(ip: string, port: number, respond: (bytes: Uint8Array) => Promise<Uint8Array | undefined>): Promise<UdpSocket> {
  const socket = createSocket('udp4')
  let isOpen = true
  socket.once('close', () => (isOpen = false))
  socket.on('message', async (message, from) => {
    const answer = await respond(message)
    if (answer && isOpen) socket.send(answer, from.port, from.address, () => {})
  })
  return new Promise((resolve, reject) => {
    const onBindError = (error: NodeJS.ErrnoException) => {
      socket.close()
      reject(cannotListen(error))
    }
    socket.once('error', onBindError)
    socket.bind({ address: ip, port, exclusive: true }, () => {
      socket.off('error', onBindError).on('error', () => {})
      resolve(socket)
    })
  })
}

function listenTcp(ip: string, port: number, respond: (bytes: Uint8Array) => Promise<Uint8Array | undefined>): Promise<{ close(): void }> {
  const connections = new Set<Socket>()
  const server: Server = createServer({ noDelay: true, allowHalfOpen: true }, (socket) => {
    connections.add(socket)
    socket.once('close', () => connections.delete(socket))
    socket.setTimeout(idleMs, () => socket.destroy()).on('error', () => socket.destroy())
    let unanswered = 0
    const endIfDone = (): void => void (socket.readableEnded && unanswered === 0 && socket.end())
    socket.once('end', endIfDone)
    readFrames(socket, async (message) => {
      unanswered++
      const answer = await respond(message)
      if (!answer) socket.destroy()
      else writeFrame(socket, answer, socket)
      unanswered--
      endIfDone()
    })
  })
  server.maxConnections = connectionsMax
  return new Promise((resolve, reject) => {
    const onBindError = (error: NodeJS.ErrnoException) => reject(cannotListen(error))
    server.once('error', onBindError)
    server.listen({ host: ip, port, exclusive: true }, () => {
      server.off('error', onBindError).on('error', () => {})
      resolve({
        close() {
          server.close()
          for (const socket of connections) socket.destroy()
        },
      })
    })
  })
}

export const dnsPorts: DnsPorts = {
  transport: nodeTransport,
  sockets: ({ podNetwork }) => createNameSockets(undefined, podNetwork),
  engineHost: findEngineHost,
}
