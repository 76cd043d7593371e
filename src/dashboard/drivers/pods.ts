/** A pod's log, terminal and scheduling explanation. */
import { once } from 'node:events'
import { createWebSocketStream, WebSocket } from 'ws'
import type { Status } from '../../api/meta/status.js'
import { CodedError } from '../../base/errors.js'
import { pathOf, pods } from '../../client/resources.js'
import type { Started } from '../../cluster/lifecycle.js'
import type { Explanation, SchedulerProtocol } from '../../scheduler/protocol.js'
import type { ContainerRef, PodsApi } from '../protocol/resources.js'
import { actorsIn } from '../routes/actor-sampler.js'
import { connect, errorOf, openStream, segment } from '../routes/resources/scope.js'
import { type Backend, type Routes, requireText } from '../routes/route.js'

type TerminalStream = PodsApi['streams']['terminal']

/** The first byte of each message in v4.channel.k8s.io. */
const channels = { stdin: 0, status: 3, resize: 4 }
/** A browser's WebSocket has no flow control, so the page acknowledges output. */
const unacknowledgedMax = 32

const podPath = ({ namespace, name, container }: ContainerRef, subresource: string): string =>
  `${pathOf(pods, segment(namespace), segment(name), subresource)}?container=${encodeURIComponent(requireText(container, 'container'))}`

export function podRoutes(backend: Backend): Routes<PodsApi> {
  const connection = connect(backend)
  return {
    calls: { explain: ({ uid }) => explain(backend.parts, requireText(uid, 'uid')) },
    streams: {
      async *log(params, signal) {
        const path = `${podPath(params, 'log')}&tailLines=2000&${params.previous ? 'previous' : 'follow'}=true`
        const chunks = await openStream(connection, path, {}, signal)
        const decoder = new TextDecoder()
        yield ''
        for await (const chunk of chunks) yield decoder.decode(chunk, { stream: true })
      },
      async *terminal(params, signal, input) {
        yield* relay(dialExec(backend.parts, params), input, signal)
      },
    },
  }
}

/** With several schedulers, the newest record counts. */
async function explain({ supervisor, context }: Started, uid: string): Promise<Explanation | null> {
  const schedulers = actorsIn(supervisor.tree()).filter(({ role }) => role === 'scheduler')
  const results = await Promise.allSettled(
    schedulers.map(({ name }) => context.actor<SchedulerProtocol>(name).call('explain', { uid }, { timeoutMs: 3_000 })),
  )
  const [newest] = results.flatMap((one) => (one.status === 'fulfilled' && one.value) || []).sort((a, b) => b.at - a.at)
  if (!newest && results.some(({ status }) => status === 'rejected')) throw new CodedError('NotRunning', 'The scheduler is not responding')
  return newest ?? null
}

/** Through the API server, so admission and auditing apply. */
function dialExec({ server, surroundings: { pki } }: Started, params: TerminalStream['params']): WebSocket {
  if (!Array.isArray(params.command)) throw new CodedError('BadRequest', '"command" must be a list of strings')
  const command = params.command.map((word) => `&command=${encodeURIComponent(word)}`).join('')
  const url = `${server}${podPath(params, 'exec')}&stdin=true&stdout=true&tty=true${command}`
  return new WebSocket(url, 'v4.channel.k8s.io', {
    ca: pki.caCertificate,
    cert: pki.adminCertificate,
    key: pki.adminKey,
    handshakeTimeout: 30_000,
  })
}

async function* relay(socket: WebSocket, input: AsyncIterable<TerminalStream['input']>, signal: AbortSignal): AsyncGenerator<string> {
  const exec = createWebSocketStream(socket, { readableObjectMode: true, signal }).on('error', () => {})
  const fail = (error: Error) => exec.destroy(error)
  socket.once('unexpected-response', (_, response) => errorOf(response.statusCode ?? 0, response).then(fail, fail))
  const write = (channel: number, text: string) => exec.write(Buffer.concat([Buffer.of(channel), Buffer.from(text)]))
  const acks = new EventTarget()
  let unacknowledged = 0
  const forwardInput = async (): Promise<void> => {
    for await (const message of input) {
      if ('text' in message) write(channels.stdin, String(message.text))
      else if ('cols' in message) write(channels.resize, JSON.stringify({ Width: message.cols, Height: message.rows }))
      else if (unacknowledged-- > 0) acks.dispatchEvent(new Event('ack'))
    }
  }
  forwardInput().catch(fail)
  const decoder = new TextDecoder()
  for await (const message of exec as AsyncIterable<Buffer>) {
    if (message.length < 2) continue
    if (message[0] === channels.status) {
      const status = JSON.parse(message.subarray(1).toString()) as Status
      if (status.status === 'Success') return
      throw new CodedError('ExecFailed', status.message ?? 'The command failed')
    }
    if (++unacknowledged > unacknowledgedMax) await once(acks, 'ack', { signal })
    yield decoder.decode(message.subarray(1), { stream: true })
  }
  throw new CodedError('ExecFailed', 'The connection to the container was lost')
}
