/**
 * A link to an etcd over gRPC, with @grpc/grpc-js. It stays with the endpoint that answered last. Before anything is sent on a connection that is
 * not up, it is brought up by asking for the server's status: so what is sent has either no way to etcd at all, or has left.
 */
import { isIP } from 'node:net'
import { checkServerIdentity, type PeerCertificate } from 'node:tls'
import { Client, type ClientDuplexStream, connectivityState, credentials, Metadata, type ServiceError } from '@grpc/grpc-js'
import type { MethodName } from '../call.js'
import { decode, encode, type Sent } from '../codec.js'
import { status } from '../errors.js'
import { methods, type WatchResponse } from '../generated/messages.js'
import type { EtcdLink, LinkFailure, LinkTarget, RequestOf, ResponseOf } from '../proxy/link.js'

/** Until a connection is up. */
const connectMs = 2_000
/** Less than a call's default deadline, more than etcd itself waits for a leader. */
const callMs = 8_000

interface Endpoint {
  readonly url: string
  readonly client: Client
}

/** Throws for a URL, a certificate or a key that cannot be used. */
export function openLink({ endpoints, ...tls }: LinkTarget): EtcdLink {
  const all = endpoints.map((url) => endpointOf(url, tls))
  let preferred = 0
  let isClosed = false

  /** The first endpoint that a connection to is up, from the preferred one on. */
  async function connected(): Promise<Endpoint> {
    const reasons: string[] = []
    for (let i = 0; i < all.length; i++) {
      // A closed gRPC client still accepts calls and connects for them.
      if (isClosed) throw failure(status.unavailable, 'the link is closed', false)
      const at = (preferred + i) % all.length
      const endpoint = all[at] as Endpoint
      try {
        if (endpoint.client.getChannel().getConnectivityState(true) !== connectivityState.READY)
          await unary(endpoint, 'etcdserverpb.Maintenance/Status', {}, connectMs)
        preferred = at
        return endpoint
      } catch (error) {
        const { status: code, message } = error as LinkFailure
        // It answered, if only to refuse.
        if (code !== status.unavailable && code !== status.deadlineExceeded) return endpoint
        reasons.push(`${endpoint.url}: ${message}`)
      }
    }
    throw failure(status.unavailable, `no endpoint can be reached: ${reasons.join('; ')}`, false)
  }

  /** The next one is asked from now on, after what only a broken connection or a member in trouble says. */
  function leave(endpoint: Endpoint, error: unknown): void {
    const { status: code } = error as LinkFailure
    const isTrouble = code === status.unavailable || code === status.deadlineExceeded
    if (isTrouble && all[preferred] === endpoint) preferred = (preferred + 1) % all.length
  }

  return {
    async call(method, request) {
      const endpoint = await connected()
      try {
        return await (methods[method].streams === 'none' ? unary(endpoint, method, request, callMs) : first(endpoint, method, request))
      } catch (error) {
        leave(endpoint, error)
        throw error
      }
    },
    async *watch(create, signal) {
      const endpoint = await connected()
      if (signal.aborted) return
      const stream = openStream(endpoint, 'etcdserverpb.Watch/Watch', { create_request: create })
      const cancel = () => stream.cancel()
      signal.addEventListener('abort', cancel, { once: true })
      try {
        for await (const response of stream) yield response as WatchResponse
        throw failure(status.unavailable, 'the stream has ended', true)
      } catch (error) {
        if (signal.aborted) return
        leave(endpoint, failureOf(error))
        throw failureOf(error)
      } finally {
        signal.removeEventListener('abort', cancel)
        stream.cancel()
      }
    },
    close() {
      isClosed = true
      for (const { client } of all) client.close()
    },
  }
}

function endpointOf(url: string, { ca, certificate, key }: Omit<LinkTarget, 'endpoints'>): Endpoint {
  const { protocol, host, hostname } = new URL(url)
  const address = hostname.replace(/^\[|\]$/g, '')
  // An address is no name that may be asked for in a handshake (RFC 6066, section 3); it is the certificate that must have it.
  const nameless = isIP(address) !== 0
  const verify = nameless ? { checkServerIdentity: (_: string, cert: PeerCertificate) => checkServerIdentity(address, cert) } : {}
  const pem = (text: string | undefined): Buffer | null => (text === undefined ? null : Buffer.from(text))
  const secure = protocol === 'https:' ? credentials.createSsl(pem(ca), pem(key), pem(certificate), verify) : credentials.createInsecure()
  const client = new Client(host, secure, {
    ...(nameless ? { 'grpc.ssl_target_name_override': 'etcd' } : {}),
    'grpc.max_receive_message_length': -1,
    'grpc.max_send_message_length': -1,
    'grpc.initial_reconnect_backoff_ms': 100,
    'grpc.min_reconnect_backoff_ms': 100,
    'grpc.max_reconnect_backoff_ms': 1_000,
    // etcd allows a ping in five seconds.
    'grpc.keepalive_time_ms': 10_000,
    'grpc.keepalive_timeout_ms': 3_000,
  })
  return { url, client }
}

function forms<M extends MethodName>(method: M) {
  const { request, response } = methods[method]
  return {
    path: `/${method}`,
    serialize: (value: RequestOf<M>) => Buffer.from(encode(request, value as never)),
    deserialize: (bytes: Buffer) => decode(response, bytes) as ResponseOf<M>,
  }
}

/** A member that has lost its leader is to say so rather than to be silent. */
function metadata(): Metadata {
  const all = new Metadata()
  all.set('hasleader', 'true')
  return all
}

function unary<M extends MethodName>({ client }: Endpoint, method: M, request: RequestOf<M>, timeoutMs: number): Promise<ResponseOf<M>> {
  const { path, serialize, deserialize } = forms(method)
  // A member without a leader can still tell how it is.
  const meta = method === 'etcdserverpb.Maintenance/Status' ? new Metadata() : metadata()
  return new Promise((resolve, reject) => {
    client.makeUnaryRequest(path, serialize, deserialize, request, meta, { deadline: Date.now() + timeoutMs }, (error, response) =>
      error || !response ? reject(failureOf(error)) : resolve(response),
    )
  })
}

function openStream<M extends MethodName>({ client }: Endpoint, method: M, request: Sent<RequestOf<M>>, timeoutMs?: number) {
  const { path, serialize, deserialize } = forms(method)
  const options = timeoutMs === undefined ? {} : { deadline: Date.now() + timeoutMs }
  const stream: ClientDuplexStream<RequestOf<M>, ResponseOf<M>> = client.makeBidiStreamRequest(
    path,
    serialize,
    deserialize,
    metadata(),
    options,
  )
  // Whoever reads sees it; an end that nobody waits for any more is no accident.
  stream.on('error', () => {})
  stream.write(request as RequestOf<M>)
  return stream
}

async function first<M extends MethodName>(endpoint: Endpoint, method: M, request: RequestOf<M>): Promise<ResponseOf<M>> {
  const stream = openStream(endpoint, method, request as Sent<RequestOf<M>>, callMs)
  try {
    for await (const response of stream) return response as ResponseOf<M>
  } catch (error) {
    throw failureOf(error)
  } finally {
    stream.cancel()
  }
  throw failure(status.unavailable, 'the stream has ended', true)
}

function failure(code: number, message: string, sent: boolean): LinkFailure {
  return Object.assign(new Error(message), { status: code, sent })
}

/** grpc-js says in words whether there was a connection to send anything on. */
function failureOf(error: unknown): LinkFailure {
  const { status: known } = error as Partial<LinkFailure>
  if (known !== undefined) return error as LinkFailure
  const { code = status.unknown, details, message } = (error ?? {}) as Partial<ServiceError>
  const text = (details || message || 'no answer').replace(/ Resolution note: $/, '')
  const unsent = code === status.unavailable && /^(No connection established|Name resolution failed)/.test(text)
  return failure(code, text, !unsent)
}
