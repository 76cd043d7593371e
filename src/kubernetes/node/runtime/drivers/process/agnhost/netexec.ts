/**
 * `agnhost netexec` is an HTTP and UDP server that reports its host name and addresses. On request it dials other servers, runs a command
 * or exits.
 */
import { exec } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { lookup } from 'node:dns/promises'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { type Flags, milliseconds } from './flags.js'
import { address, certificateOf, fetchText, log, notFound, onTerminate, podHostname, reply, serveHttp, serveUdp, urlOf } from './serve.js'

type Handler = (request: IncomingMessage, response: ServerResponse, param: (name: string) => string) => void | Promise<void>

export function netexec(flags: Flags): void {
  const port = flags.number('http-port', 8080)
  const udpPort = flags.number('udp-port', 8081)
  let ending = false
  let ready = udpPort < 0
  onTerminate(() => {
    ending = true
    setTimeout(() => process.exit(0), flags.number('delay-shutdown', 0) * 1000)
  })

  const handlers: Readonly<Record<string, Handler>> = {
    '/': (_, response) => reply(response, 200, `NOW: ${new Date().toISOString()}`),
    '/clientip': ({ socket }, response) => reply(response, 200, `${socket.remoteAddress}:${socket.remotePort}`),
    '/serverport': (_, response) => reply(response, 200, String(port)),
    '/hostname': (_, response) => reply(response, 200, podHostname()),
    '/hostName': (_, response) => reply(response, 200, podHostname()),
    '/header': ({ headers }, response, param) =>
      reply(response, 200, param('key') ? String(headers[param('key').toLowerCase()] ?? '') : JSON.stringify(canonical(headers))),
    '/echo': (_, response, param) => reply(response, Number(param('code') || 200), param('msg')),
    '/healthz': (_, response) => reply(response, ready ? 200 : 412, ''),
    '/readyz': (_, response) => (ending ? reply(response, 503, 'shutting down') : reply(response, ready ? 200 : 412, ready ? 'ok' : '')),
    '/redirect': (_, response, param) => {
      response.writeHead(Number(param('code') || 302), { location: param('location') })
      response.end()
    },
    '/exit': (_, response, param) => {
      const wait = milliseconds(param('wait'))
      const timeout = milliseconds(param('timeout'))
      if (Number.isNaN(timeout))
        return reply(response, 200, `argument 'timeout' must be a valid golang duration or empty, got "${param('timeout')}"\n`)
      if (Number.isNaN(wait))
        return reply(response, 200, `argument 'wait' must be a valid golang duration or empty, got "${param('wait')}"\n`)
      const end = () => process.exit(Number(param('code') || 0))
      setTimeout(() => {
        if (timeout === 0) return end()
        response.end()
        server.close(end)
        setTimeout(end, timeout)
      }, wait)
    },
    '/shutdown': () => process.exit(0),
    '/shell': (_, response, param) =>
      void exec(param('shellCommand') || param('cmd'), { shell: '/bin/sh' }, (error, stdout, stderr) => {
        const output = stdout + stderr
        const failed = error ? { error: error.signal ? `signal: ${error.signal}` : `exit status ${error.code}` } : {}
        reply(response, 200, JSON.stringify({ ...failed, ...(output ? { output } : {}) }))
      }),
    '/dial': dial,
  }

  const override = flags.text('http-override')
  const server = serveHttp(port, certificateOf(flags), (request, response) => {
    const url = override ? new URL(override, 'http://pod') : urlOf(request)
    log('%s %s', request.method, override || request.url)
    // Unknown paths are handled as '/'.
    const handler = handlers[url.pathname] ?? handlers['/'] ?? (() => notFound(response))
    void handler(request, response, (name) => url.searchParams.get(name) ?? '')
  })
  log('Started HTTP server on port %d', port)
  if (udpPort < 0) return
  for (const at of flags.text('udp-listen-addresses', address).split(','))
    serveUdp(
      udpPort,
      (text, from) => {
        const param = text.trim().toLowerCase()
        if (param === 'hostname') return podHostname()
        if (param.startsWith('echo ')) return param.slice(5)
        if (param === 'clientip') return from
        return param === 'serverport' ? String(udpPort) : undefined
      },
      at,
    ).on('listening', () => (ready = true))
}

/** Returns the headers in Go's form: canonical names, each with a list of values. */
function canonical(headers: IncomingMessage['headers']): Record<string, string[]> {
  const name = (text: string) => text.replace(/(^|-)[a-z]/g, (letter) => letter.toUpperCase())
  return Object.fromEntries(Object.entries(headers).map(([key, value]) => [name(key), [value ?? []].flat()]))
}

/** Sends a request to another server `tries` times, and returns the responses and errors. */
const dial: Handler = async (_, response, param) => {
  const protocol = param('protocol').toLowerCase() || 'http'
  if (!param('request')) return reply(response, 400, 'request parameter not specified. <nil>\n')
  if (protocol !== 'http' && protocol !== 'udp') return reply(response, 400, `unsupported protocol. ${protocol}\n`)
  let host: string
  try {
    host = (await lookup(param('host'))).address
  } catch (error) {
    return reply(response, 400, `host and/or port param are invalid. ${(error as Error).message}\n`)
  }
  const responses: string[] = []
  const errors: string[] = []
  for (let i = 0; i < Number(param('tries') || 1); i++)
    await (protocol === 'http'
      ? fetchText(`http://${host}:${param('port')}/${param('request')}`)
      : datagram(host, Number(param('port')), param('request'))
    ).then(
      (text) => responses.push(text),
      (error: Error) => errors.push(error.message),
    )
  reply(response, 200, JSON.stringify({ ...(errors.length ? { errors } : {}), ...(responses.some(Boolean) ? { responses } : {}) }))
}

/** Sends a datagram and returns the reply. */
export function datagram(host: string, port: number, text: string, timeoutMs = 5000): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = createSocket('udp4')
    const end = (settle: () => void) => {
      clearTimeout(timer)
      socket.close()
      settle()
    }
    const timer = setTimeout(() => end(() => reject(new Error("reading from udp connection failed. err:'i/o timeout'"))), timeoutMs)
    socket.on('error', (error) => end(() => reject(error)))
    socket.on('message', (bytes) => end(() => resolve(String(bytes))))
    // A connected socket reports a closed port.
    socket.connect(port, host, () => socket.send(text))
  })
}
