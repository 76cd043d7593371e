/** A loopback listener that relays each connection to a pod. */
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { CodedError, messageOf } from '../../../../base/errors.js'
import { lingerMsMax } from '../../../../base/linger.js'
import { resetSocket } from '../../../../base/tcp-reset.js'
import type { Stream } from '../../../../kernel/stream.js'
import type { PortForward } from '../port-forward.js'

export type PodStream<In, Out> = AsyncIterable<In> & Pick<Stream<In, Out>, 'send' | 'close'> & { end?(): void }
export type ByteStream = PodStream<{ readonly bytes: Uint8Array }, { readonly bytes: Uint8Array }>
/** The signal closes the stream. */
type Dial = (signal: AbortSignal) => ByteStream | Promise<ByteStream>

/** Throws 'ListenFailed'. */
export async function forwardPort(localPort: number, dial: Dial, stopping: AbortSignal): Promise<PortForward> {
  const sockets = new Set<Socket>()
  const server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
    sockets.add(socket)
    socket.on('error', () => socket.destroy()).once('close', () => sockets.delete(socket))
    relay(socket, dial).catch(() => resetSocket(socket))
  })
  try {
    await once(server.listen(localPort, '127.0.0.1'), 'listening')
  } catch (error) {
    throw new CodedError('ListenFailed', messageOf(error), { cause: error })
  }
  const { port } = server.address() as AddressInfo
  // A signal of its own, because Node warns about more than ten listeners on one.
  const signal = AbortSignal.any([stopping])
  const close = async (): Promise<void> => {
    signal.removeEventListener('abort', close)
    for (const socket of sockets) socket.destroy()
    await new Promise((resolve) => server.close(resolve))
  }
  signal.addEventListener('abort', close)
  if (signal.aborted) await close()
  return { port, url: `http://127.0.0.1:${port}`, close, [Symbol.asyncDispose]: close }
}

async function relay(socket: Socket, dial: Dial): Promise<void> {
  const closed = new AbortController()
  socket.once('close', () => socket.readableEnded || closed.abort())
  const stream = await dial(closed.signal)
  const upload = async () => {
    for await (const bytes of socket.iterator({ destroyOnReturn: false })) await stream.send({ bytes })
    if (stream.end) stream.end()
    else stream.close()
  }
  // The pod may stop reading while its response is still on the way.
  const uploaded = upload().catch(() => socket.resume())
  const closeAfterUpload = async (): Promise<void> => {
    const timer = setTimeout(() => closed.abort(), lingerMsMax).unref()
    await uploaded
    clearTimeout(timer)
    stream.close()
  }
  if (socket.closed) void closeAfterUpload()
  else socket.once('close', closeAfterUpload)
  for await (const { bytes } of stream) await new Promise((written) => socket.write(bytes, written))
  socket.end()
}
