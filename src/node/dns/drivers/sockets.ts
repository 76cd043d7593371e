/** The NameSockets port on ordinary sockets. */

import { randomInt } from 'node:crypto'
import { createSocket, type Socket as UdpSocket } from 'node:dgram'
import { createServer, type Server, type Socket } from 'node:net'
import { CodedError, messageOf } from '../../../base/errors.js'
import { nodeTransport } from '../../../client/drivers/node-kubeconfig.js'
import type { DnsPorts } from '../actor.js'
import { type Answer, onlyCode } from '../message.js'
import type { NameSockets, Query } from '../sockets.js'
import { frameOf, readFrames } from './frames.js'
import { askResolvers, type ResolversOptions } from './resolvers.js'
import { readAnswer, readQuery, writeAnswer, writeQuery } from './wire.js'

/** Questions that are being answered; who asks more is told to come again. */
const questionsMax = 1_000
const connectionsMax = 256
const idleMs = 10_000

type AnswerQuery = (query: Query) => Promise<Answer | Uint8Array>

/** `servers`: see ResolversOptions. */
export function createNameSockets(servers?: ResolversOptions['servers']): NameSockets {
  const closing: (() => void)[] = []
  const except: string[] = []
  const resolvers = () => ({ except, ...(servers ? { servers } : {}) })
  let questions = 0

  /** The message that answers this one; undefined for none. */
  async function respond(answer: AnswerQuery, bytes: Uint8Array, protocol: Query['protocol']): Promise<Uint8Array | undefined> {
    const query = readQuery(bytes)
    if (!query) return undefined
    const { question, refusal } = query
    if (!question || questions >= questionsMax) return writeAnswer(query, onlyCode(refusal), protocol)
    questions++
    try {
      const found = await answer({ question, protocol, bytes })
      return found instanceof Uint8Array ? found : writeAnswer(query, found, protocol)
    } finally {
      questions--
    }
  }
  return {
    async serve({ ip, port }, answer) {
      const udp = await listenUdp(ip, port, (bytes) => respond(answer, bytes, 'udp'))
      const tcp = await listenTcp(ip, port, (bytes) => respond(answer, bytes, 'tcp')).catch((error) => {
        udp.close()
        throw error
      })
      except.push(ip)
      closing.push(
        () => udp.close(),
        () => tcp.close(),
      )
    },
    async forward({ bytes, protocol }) {
      // A number of our own: that of the client is known to whoever sees its question.
      const own = Buffer.from(bytes)
      own.writeUInt16BE(randomInt(65_536), 0)
      const answer = await askResolvers(own, protocol, resolvers())
      if (!answer) return undefined
      const result = Buffer.from(answer)
      result.set(bytes.subarray(0, 2), 0)
      return result
    },
    async ask(question) {
      const query = writeQuery(randomInt(65_536), question)
      const answer = await askResolvers(query, 'udp', resolvers())
      return answer && readAnswer(answer)
    },
    async close() {
      for (const close of closing.splice(0)) close()
    },
  }
}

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
    const refused = (error: NodeJS.ErrnoException) => {
      socket.close()
      reject(cannotListen(error))
    }
    socket.once('error', refused)
    socket.bind({ address: ip, port, exclusive: true }, () => {
      socket.off('error', refused).on('error', () => {})
      resolve(socket)
    })
  })
}

function listenTcp(ip: string, port: number, respond: (bytes: Uint8Array) => Promise<Uint8Array | undefined>): Promise<{ close(): void }> {
  const connections = new Set<Socket>()
  const server: Server = createServer({ noDelay: true }, (socket) => {
    connections.add(socket)
    socket.once('close', () => connections.delete(socket))
    socket.setTimeout(idleMs, () => socket.destroy()).on('error', () => socket.destroy())
    readFrames(socket, async (message) => {
      const answer = await respond(message)
      if (!answer) socket.destroy()
      else if (socket.writable) socket.write(frameOf(answer))
    })
  })
  server.maxConnections = connectionsMax
  return new Promise((resolve, reject) => {
    const refused = (error: NodeJS.ErrnoException) => reject(cannotListen(error))
    server.once('error', refused)
    server.listen({ host: ip, port, exclusive: true }, () => {
      server.off('error', refused).on('error', () => {})
      resolve({
        close() {
          server.close()
          for (const socket of connections) socket.destroy()
        },
      })
    })
  })
}

export const dnsPorts: DnsPorts = { transport: nodeTransport, sockets: () => createNameSockets() }
