/** Helpers that agnhost's commands share, for listening, responding, logging and exiting. */
import { createSocket, type Socket as UdpSocket } from 'node:dgram'
import { readFileSync } from 'node:fs'
import { createServer, get, type IncomingMessage, type RequestListener, type ServerResponse } from 'node:http'
import { createServer as createSecureServer } from 'node:https'
import type { Server } from 'node:net'
import { hostname } from 'node:os'
import { text as readText } from 'node:stream/consumers'
import { format } from 'node:util'
import type { Flags } from './flags.js'

/** The address to bind. It must be the pod's own, because all pods share the machine's ports. */
export const address = process.env['POD_IP'] || '0.0.0.0'

/** The pod's host name, even without a UTS namespace. */
export const podHostname = (): string => process.env['HOSTNAME'] || hostname()

export const print = (text: string): void => void process.stdout.write(`${text}\n`)

/** Writes a log line to standard error, as Go's log package does. */
export function log(...parts: readonly unknown[]): void {
  process.stderr.write(`${new Date().toISOString().slice(0, 19).replaceAll('-', '/').replace('T', ' ')} ${format(...parts)}\n`)
}

export function fail(...parts: readonly unknown[]): never {
  log(...parts)
  process.exit(1)
}

/** Runs the callback on the first SIGTERM or SIGINT, instead of exiting at once. */
export function onTerminate(run: (signal: 'SIGTERM' | 'SIGINT') => void): void {
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.removeAllListeners(signal).once(signal, () => run(signal))
}

/** Listens on a port of the pod's address. Exits if that fails. */
export function listen<S extends Server>(server: S, port: number, at = address): S {
  server.on('error', (error) => fail(error.message))
  server.listen(port, at)
  return server
}

export interface Certificate {
  readonly cert: string | Buffer
  readonly key: string | Buffer
}

/** Reads the certificate from --tls-cert-file and --tls-private-key-file. */
export function certificateOf(flags: Flags): Certificate | undefined {
  const file = flags.text('tls-cert-file')
  return file ? { cert: readFileSync(file), key: readFileSync(flags.text('tls-private-key-file')) } : undefined
}

/** Serves HTTP, or HTTPS if there is a certificate. */
export function serveHttp(port: number, certificate: Certificate | undefined, handler: RequestListener): Server {
  return listen(certificate ? createSecureServer(certificate, handler) : createServer(handler), port)
}

/** Serves UDP. Sends the handler's result as a reply, unless it is undefined. */
export function serveUdp(port: number, handler: (text: string, from: string) => string | undefined, at = address): UdpSocket {
  const socket = createSocket('udp4')
  socket.on('error', (error) => fail(error.message))
  socket.on('message', (bytes, from) => {
    const text = handler(String(bytes), `${from.address}:${from.port}`)
    if (text !== undefined) socket.send(text, from.port, from.address)
  })
  return socket.bind(port, at)
}

/** The leading tags that identify HTML (https://mimesniff.spec.whatwg.org). */
const html = /^\s*<(!DOCTYPE HTML|HTML|HEAD|SCRIPT|IFRAME|H1|DIV|FONT|TABLE|A|STYLE|TITLE|B|BODY|BR|P|!--)[ >]/i

/** Sends a response. Without `type`, the content type is sniffed, as Go's servers do. */
export function reply(response: ServerResponse, code: number, text: string | Uint8Array, type?: string): void {
  const seen = typeof text === 'string' && html.test(text) ? 'text/html; charset=utf-8' : 'text/plain; charset=utf-8'
  response.writeHead(code, { 'content-type': type ?? seen, 'content-length': Buffer.byteLength(text) })
  response.end(text)
}

export const notFound = (response: ServerResponse): void => reply(response, 404, '404 page not found\n')

export const urlOf = (request: IncomingMessage): URL => new URL(request.url ?? '/', 'http://pod')

/** GETs a URL and returns the body. Rejects after five seconds without data. */
export function fetchText(url: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const request = get(url, { timeout: 5000, agent: false }, (response) => readText(response).then(resolve, reject))
    request.on('timeout', () => request.destroy(new Error(`Get "${url}": context deadline exceeded`))).on('error', reject)
  })
}
