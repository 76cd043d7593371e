/**
 * `agnhost grpc-health-checking` implements the Check method of gRPC's health protocol
 * (https://github.com/grpc/grpc/blob/master/doc/health-checking.md) for one service. It is healthy until --delay-unhealthy-sec has passed,
 * unless overridden over HTTP.
 */
import { createSecureServer, createServer, type ServerHttp2Stream } from 'node:http2'
import type { Flags } from './flags.js'
import { certificateOf, listen, log, notFound, reply, serveHttp, urlOf } from './serve.js'

const serving = 1
const notServing = 2
const codes = { notFound: '5', unimplemented: '12' }

export function grpcHealthChecking(flags: Flags): void {
  const started = performance.now()
  const lifetime = flags.number('delay-unhealthy-sec', -1)
  const certificate = certificateOf(flags)
  let override: boolean | undefined

  serveHttp(flags.number('http-port', 8080), undefined, (request, response) => {
    const { pathname } = urlOf(request)
    if (pathname !== '/make-serving' && pathname !== '/make-not-serving') return notFound(response)
    override = pathname === '/make-serving'
    log('Mark as %s', override ? 'healthy' : 'unhealthy')
    reply(response, 200, `${(performance.now() - started) / 1000}s`)
  })

  const isServing = () => override ?? (lifetime < 0 || performance.now() - started < lifetime * 1000)
  const server = certificate ? createSecureServer(certificate) : createServer()
  server.on('stream', (stream: ServerHttp2Stream, { ':path': path }) => {
    const parts: Buffer[] = []
    stream.on('error', () => {})
    stream.on('data', (part: Buffer) => parts.push(part))
    stream.on('end', () => {
      if (path !== '/grpc.health.v1.Health/Check') return respondWithError(stream, codes.unimplemented, 'unimplemented')
      if (serviceOf(Buffer.concat(parts)) !== flags.text('service')) return respondWithError(stream, codes.notFound, 'unknown service')
      stream.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true })
      stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }))
      // An uncompressed two-byte message: field 1, the status.
      stream.end(Buffer.from([0, 0, 0, 0, 2, 0x08, isServing() ? serving : notServing]))
    })
  })
  listen(server, flags.number('port', 5000))
}

/** Sends a trailers-only response. */
function respondWithError(stream: ServerHttp2Stream, code: string, message: string): void {
  stream.respond({ ':status': 200, 'content-type': 'application/grpc', 'grpc-status': code, 'grpc-message': message }, { endStream: true })
}

/** Returns the service name in a HealthCheckRequest: field 1, after the five-byte frame header. */
function serviceOf(frame: Buffer): string {
  return frame[5] === 0x0a ? frame.subarray(7, 7 + (frame[6] ?? 0)).toString() : ''
}
