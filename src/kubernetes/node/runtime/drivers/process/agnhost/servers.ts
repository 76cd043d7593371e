/** agnhost's small servers: serve-hostname, test-webserver, liveness and porter. */
import { readFileSync } from 'node:fs'
import { readdir, readFile, stat } from 'node:fs/promises'
import { createServer as createTcpServer } from 'node:net'
import { join, normalize } from 'node:path'
import type { Flags } from './flags.js'
import { certifyLocalhost } from './localhost.js'
import { type Certificate, fail, listen, log, notFound, onTerminate, podHostname, reply, serveHttp, serveUdp, urlOf } from './serve.js'

/** Serves the pod's host name over HTTP, TCP or UDP. */
export function serveHostname(flags: Flags): void {
  const port = flags.number('port', 9376)
  const http = flags.on('http', true)
  const tcp = flags.on('tcp')
  const udp = flags.on('udp')
  if (http && (tcp || udp)) fail("Can't server TCP/UDP mode and HTTP mode at the same time")
  // The original keeps running for a minute after SIGTERM, which would serve no purpose here.
  onTerminate(() => process.exit(0))
  if (tcp)
    listen(
      createTcpServer((socket) => socket.on('error', () => {}).end(podHostname())),
      port,
    )
  if (udp) serveUdp(port, () => podHostname())
  if (http)
    serveHttp(port, undefined, (_, response) => {
      if (flags.on('close')) response.setHeader('connection', 'close')
      reply(response, 200, podHostname())
    })
  log('Serving on port %d.', port)
}

/** Serves the container's files, and lists its directories. */
export function testWebserver(flags: Flags): void {
  serveHttp(flags.number('port', 80), undefined, async (request, response) => {
    const path = normalize(decodeURIComponent(urlOf(request).pathname))
    response.setHeader('cache-control', 'private')
    response.setHeader('access-control-allow-origin', '*')
    try {
      if (!(await stat(path)).isDirectory()) return reply(response, 200, await readFile(path), typeOf(path))
      const index = await readFile(join(path, 'index.html')).catch(() => undefined)
      if (index) return reply(response, 200, index, 'text/html; charset=utf-8')
      const entries = (await readdir(path, { withFileTypes: true })).map((entry) => `${entry.name}${entry.isDirectory() ? '/' : ''}`).sort()
      reply(
        response,
        200,
        `<pre>\n${entries.map((name) => `<a href="${encodeURI(name)}">${name}</a>\n`).join('')}</pre>\n`,
        'text/html; charset=utf-8',
      )
    } catch {
      notFound(response)
    }
  })
}

const typeOf = (path: string): string =>
  path.endsWith('.json') ? 'application/json' : path.endsWith('.html') ? 'text/html; charset=utf-8' : 'text/plain; charset=utf-8'

/** Reports healthy for the first ten seconds, and unhealthy from then on. */
export function liveness(): void {
  const started = performance.now()
  const seconds = () => (performance.now() - started) / 1000
  serveHttp(8080, undefined, (request, response) => {
    const { pathname, searchParams } = urlOf(request)
    if (pathname === '/started') return reply(response, 200, `${seconds()}s`)
    if (pathname === '/healthz') return seconds() > 10 ? reply(response, 500, `error: ${seconds()}`) : reply(response, 200, 'ok')
    if (pathname !== '/redirect') return notFound(response)
    response.writeHead(302, { location: searchParams.get('loc') ?? '' })
    response.end()
  })
}

/** Serves the value of each variable such as SERVE_PORT_80 on the port in its name. */
export function porter(flags: Flags): void {
  const { CERT_FILE, KEY_FILE } = process.env
  let known: Certificate | undefined
  const certificate = () =>
    (known ??= CERT_FILE && KEY_FILE ? { cert: readFileSync(CERT_FILE), key: readFileSync(KEY_FILE) } : certifyLocalhost())
  for (const [name, value = ''] of Object.entries(process.env)) {
    const [, kind = '', port = ''] = /^SERVE_(PORT|TCP_PORT|UDP_PORT|TLS_PORT)_(\d+)$/.exec(name) ?? []
    if (kind === 'UDP_PORT') serveUdp(Number(port), () => value)
    else if (kind)
      serveHttp(Number(port), kind === 'TLS_PORT' ? certificate() : undefined, (request, response) =>
        flags.on('json-response')
          ? reply(response, 200, JSON.stringify({ Method: request.method, Body: value }), 'application/json')
          : reply(response, 200, value),
      )
  }
}
