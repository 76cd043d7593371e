/** One HTTP/1.1 request with node:http, over a connection that is not a socket, such as a stream to a kubelet. */
import { request as httpRequest, type IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import { Duplex, Readable } from 'node:stream'
import { CodedError } from '../../../base/errors.js'
import type { ByteDuplex } from '../../http/listener.js'
import type { ExchangeRequest, ExchangeResponse, HeaderList } from '../ports/forwarding.js'

const headBytesMax = 256 * 1024

export function exchange(connection: ByteDuplex, { method, target, headers, body }: ExchangeRequest): Promise<ExchangeResponse> {
  return new Promise((resolve, reject) => {
    const createConnection = () => socketOf(connection)
    const request = httpRequest({ method, path: target, setHost: false, maxHeaderSize: headBytesMax, createConnection })
    request.maxHeadersCount = 0
    for (const [name, value] of headers) request.appendHeader(name, value)
    let response: IncomingMessage | undefined
    let failure: Error | undefined
    request.on('error', (error) => {
      if (!response?.complete) failure = withCode(error)
      reject(withCode(error))
    })
    async function* checked(message: IncomingMessage): AsyncGenerator<Uint8Array> {
      try {
        yield* message
      } catch (error) {
        failure ??= withCode(error as Error)
      }
      // Node ends a body that has no length normally, even when the connection broke.
      if (failure) throw failure
    }
    request.once('response', (message) => {
      response = message
      const status = message.statusCode ?? 0
      if (status < 200) return reject(badResponse(`unexpected status ${status}`))
      resolve({ status, headers: headersOf(message), body: checked(message) })
    })
    request.once('upgrade', (message, socket, head) => {
      if (head.length > 0) socket.unshift(head)
      resolve({ status: 101, headers: headersOf(message), body: socket.on('error', () => {}).iterator({ destroyOnReturn: false }) })
    })
    if (!body) {
      request.end()
      return
    }
    request.flushHeaders()
    const source = Readable.from(body, { objectMode: false })
    source.on('error', (error) => request.destroy(error)).pipe(request)
    request.once('close', () => source.destroy())
  })
}

function socketOf(connection: ByteDuplex): Socket {
  const received = connection.received[Symbol.asyncIterator]()
  const socket: Duplex = new Duplex({
    read() {
      received.next().then(
        ({ done, value }) => (value?.length === 0 ? this._read(0) : this.push(done ? null : value)),
        (error: Error) => this.destroy(error),
      )
    },
    // A server may respond without reading the whole body. A failed write stops the upload, and the response is still read.
    write: (bytes: Uint8Array, _encoding, done) =>
      void connection.write(bytes).then(
        () => done(),
        () => {},
      ),
    destroy(error, done) {
      connection.destroy()
      done(error)
    },
  })
  return socket as Socket
}

const headersOf = ({ rawHeaders }: IncomingMessage): HeaderList =>
  rawHeaders.flatMap((name, i) => (i % 2 === 0 ? [[name, rawHeaders[i + 1] ?? ''] as const] : []))

const badResponse = (reason: string): CodedError => new CodedError('BadResponse', `Cannot read the response: ${reason}`)

/** Node's own errors mean a malformed or incomplete response. The connection's errors are kept. */
function withCode(error: NodeJS.ErrnoException): Error {
  if (error instanceof CodedError) return error
  if (error.code === 'ECONNRESET') return badResponse('it ended early')
  return error.code?.startsWith('HPE_') ? badResponse(error.message) : error
}
