/** The loopback ports at which one thread reaches the stand-ins. It serves the fixed replies itself. */
import { once } from 'node:events'
import { createServer as createHttpServer } from 'node:http'
import { type AddressInfo, createServer, type Server } from 'node:net'
import { matchesGlob } from '../../../../base/glob.js'
import type { StandIn, StandInResponse } from '../config.js'
import { recordUse } from './record.js'

export class StandInServers {
  readonly #directory: string
  readonly #servers = new Map<StandIn, Server>()

  constructor(directory: string) {
    this.#directory = directory
  }

  /** It counts as a use. */
  async portOf(standIn: StandIn): Promise<number> {
    recordUse(this.#directory, standIn)
    if (standIn.hostPort) return standIn.hostPort
    const server = this.#servers.get(standIn) ?? serverOf(standIn).listen(0, '127.0.0.1').unref()
    this.#servers.set(standIn, server)
    if (!server.listening) await once(server, 'listening')
    return (server.address() as AddressInfo).port
  }

  close(): void {
    for (const server of this.#servers.values()) server.close()
    this.#servers.clear()
  }
}

function serverOf({ name, reply = '', http }: StandIn): Server {
  if (!http)
    return createServer((socket) =>
      socket
        .on('error', () => {})
        .resume()
        .end(reply),
    )
  return createHttpServer({ keepAliveTimeout: 0 }, (request, response) => {
    const [path = ''] = (request.url ?? '').split('?')
    const missing: StandInResponse = { status: 404, body: `The stand-in "${name}" has no response for ${request.method} ${path}\n` }
    const found = http.find((one) => (one.method ?? request.method) === request.method && matchesGlob(one.path ?? '*', path))
    const { status = 200, headers = {}, body = '' } = found ?? missing
    response.statusCode = status
    response.sendDate = false
    response.setHeader('content-type', typeof body === 'string' ? 'text/plain; charset=utf-8' : 'application/json')
    for (const [header, value] of Object.entries(headers)) response.setHeader(header, value)
    request.resume().once('end', () => response.end(typeof body === 'string' ? body : JSON.stringify(body)))
  })
}
