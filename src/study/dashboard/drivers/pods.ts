/** A pod's log, terminal and scheduling explanation. */
import { once } from 'node:events'
import { CodedError } from '../../../base/errors.js'
import { lingerMsMax } from '../../../base/linger.js'
import type { Connection } from '../../../cluster/threads/handle/connection.js'
import { connectToApi } from '../../../cluster/threads/handle/drivers/remote-streams.js'
import type { Started } from '../../../cluster/threads/lifecycle.js'
import type { Status } from '../../../kubernetes/api/meta/status.js'
import { pathOf, pods } from '../../../kubernetes/client/resources.js'
import type { Explanation, SchedulerProtocol } from '../../../kubernetes/scheduler/protocol.js'
import { actorsIn } from '../protocol/actors.js'
import type { ContainerRef, PodsApi } from '../protocol/resources.js'
import { connect, openStream, segment } from '../routes/resources/scope.js'
import { type Backend, type Routes, requireText } from '../routes/route.js'

type ExecSocket = Awaited<ReturnType<typeof connectToApi>>
type TerminalStream = PodsApi['streams']['terminal']

/** The first byte of each message in v4.channel.k8s.io. */
const channels = { stdin: 0, status: 3, resize: 4 }
/** A browser's WebSocket has no flow control, so the page acknowledges output. */
const unacknowledgedMax = 32
/** Input cannot be made to wait, because the acknowledgements behind it would wait too. */
const unsentMiBMax = 16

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
      terminal: (params, signal, input) => exec(connection, params, input, signal),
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
async function* exec(
  connection: Connection,
  params: TerminalStream['params'],
  input: AsyncIterable<TerminalStream['input']>,
  signal: AbortSignal,
): AsyncGenerator<string> {
  if (!Array.isArray(params.command)) throw new CodedError('BadRequest', '"command" must be a list of strings')
  const command = params.command.map((word) => `&command=${encodeURIComponent(word)}`).join('')
  const path = `${podPath(params, 'exec')}&stdin=true&stdout=true&stderr=false&tty=true${command}`
  signal.throwIfAborted()
  // The page's last input is still delivered after it has left.
  const cut = new AbortController()
  signal.addEventListener('abort', () => setTimeout(() => cut.abort(), lingerMsMax).unref())
  const socket = await connectToApi(connection, path, ['v4.channel.k8s.io'], cut.signal)
  const acks = new EventTarget()
  let unacknowledged = 0
  forwardInput(input, socket, () => unacknowledged-- > 0 && acks.dispatchEvent(new Event('ack'))).catch((error) => cut.abort(error))
  const decoder = new TextDecoder()
  const ended = AbortSignal.any([signal, cut.signal])
  try {
    for await (const message of socket.received) {
      if (message.length < 2) continue
      if (message[0] === channels.status) {
        const status = JSON.parse(new TextDecoder().decode(message.subarray(1))) as Status
        if (status.status === 'Success') return
        throw new CodedError('ExecFailed', status.message ?? 'The command failed')
      }
      if (++unacknowledged > unacknowledgedMax) await once(acks, 'ack', { signal: ended })
      yield decoder.decode(message.subarray(1), { stream: true })
    }
  } catch (error) {
    throw cut.signal.reason ?? error
  }
  throw new CodedError('ExecFailed', 'The connection to the container was lost')
}

async function forwardInput(input: AsyncIterable<TerminalStream['input']>, socket: ExecSocket, onAck: () => void): Promise<void> {
  let unsentBytes = 0
  const write = (channel: number, text: string): void => {
    const message = Buffer.concat([Buffer.of(channel), Buffer.from(text)])
    unsentBytes += message.length
    if (unsentBytes > unsentMiBMax * 2 ** 20)
      throw new CodedError('ExecFailed', `The command has left over ${unsentMiBMax} MiB of input unread`)
    const release = (): number => (unsentBytes -= message.length)
    socket.send(message).then(release, release)
  }
  for await (const message of input) {
    if ('text' in message) write(channels.stdin, String(message.text))
    else if ('cols' in message) write(channels.resize, JSON.stringify({ Width: message.cols, Height: message.rows }))
    else onAck()
  }
  socket.close()
}
