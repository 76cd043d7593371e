/** One HTTP/1.1 request over a connection that is not a socket, such as a stream to a kubelet. */

import type { ClientRequest, IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import { Duplex, Readable } from 'node:stream'
import { CodedError } from '../../../base/errors.js'
import { sendUpgrade } from '../../../base/machine/http-request.js'
import type { ByteDuplex } from '../../http/listener.js'
import type { ExchangeRequest, ExchangeResponse, HeaderList } from '../ports/forwarding.js'

const headBytesMax = 256 * 1024

export async function exchange(connection: ByteDuplex, { method, target, headers, body }: ExchangeRequest): Promise<ExchangeResponse> {
  const source = body && Readable.from(body, { objectMode: false })
  let failure: Error | undefined
  function onRequest(request: ClientRequest): void {
    request.maxHeadersCount = 0
    for (const [name, value] of headers) request.appendHeader(name, value)
    request.once('response', (message) => {
      request.on('error', (error) => {
        if (!message.complete) failure = withCode(error)
      })
    })
    request.once('close', () => source?.destroy())
    if (source) request.flushHeaders()
  }
  async function* checked(message: IncomingMessage): AsyncGenerator<Uint8Array> {
    try {
      yield* message
    } catch (error) {
      failure ??= withCode(error as Error)
    }
    // Node ends a body that has no length normally, even when the connection broke.
    if (failure) throw failure
  }
  const transport = { createConnection: () => socketOf(connection), setHost: false, maxHeaderSize: headBytesMax }
  const { response, socket } = await sendUpgrade({ ...transport, method, path: target, body: source, onRequest }).catch((error: Error) => {
    throw withCode(error)
  })
  if (socket) return { status: 101, headers: headersOf(response), body: socket.iterator({ destroyOnReturn: false }) }
  const status = response.statusCode ?? 0
  if (status < 200) throw badResponse(`unexpected status ${status}`)
  return { status, headers: headersOf(response), body: checked(response) }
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
