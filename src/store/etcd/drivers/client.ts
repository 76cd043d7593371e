/**
 * An EtcdLink over gRPC, using @grpc/grpc-js. It sticks to the endpoint that last responded. If a connection is not ready, a Status request
 * establishes it first, so that a failure to connect is known not to have sent the real request.
 */
import { isIP } from 'node:net'
import { checkServerIdentity, type PeerCertificate } from 'node:tls'
import { Client, type ClientDuplexStream, connectivityState, credentials, Metadata, type ServiceError } from '@grpc/grpc-js'
import type { MethodName } from '../call.js'
import { decode, encode, type Sent } from '../codec.js'
import { status } from '../errors.js'
import { methods, type WatchResponse } from '../generated/messages.js'
import type { EtcdLink, LinkFailure, LinkTarget, RequestOf, ResponseOf } from '../proxy/link.js'

/** The timeout for establishing a connection. */
const connectMs = 2_000
/** Shorter than an actor call's default deadline, and longer than etcd's own wait for a leader. */
const callMs = 8_000

interface Endpoint {
  readonly url: string
  readonly client: Client
}

/** Throws if a URL, certificate or key is invalid. */
export function openLink({ endpoints, ...tls }: LinkTarget): EtcdLink {
  const all = endpoints.map((url) => endpointOf(url, tls))
  let preferred = 0
  let isClosed = false

  /** Returns the first reachable endpoint, starting from the preferred one. */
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
        // Any other error is a response, so the endpoint is reachable.
        if (code !== status.unavailable && code !== status.deadlineExceeded) return endpoint
        reasons.push(`${endpoint.url}: ${message}`)
      }
    }
    throw failure(status.unavailable, `no endpoint can be reached: ${reasons.join('; ')}`, false)
  }

  /** Prefers the next endpoint after an error that indicates a broken connection or an unhealthy member. */
  function rotateOnFailure(endpoint: Endpoint, error: unknown): void {
    const { status: code } = error as LinkFailure
    const isTrouble = code === status.unavailable || code === status.deadlineExceeded
    if (isTrouble && all[preferred] === endpoint) preferred = (preferred + 1) % all.length
  }

  return {
    async call(method, request) {
      const endpoint = await connected()
      try {
        return await (methods[method].streams === 'none'
          ? unary(endpoint, method, request, callMs)
          : firstResponse(endpoint, method, request))
      } catch (error) {
        rotateOnFailure(endpoint, error)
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
        rotateOnFailure(endpoint, failureOf(error))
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
  // An IP address is not allowed in SNI (RFC 6066, section 3), so send a dummy name and check the certificate against the address.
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
    // etcd allows at most one ping every five seconds.
    'grpc.keepalive_time_ms': 10_000,
    'grpc.keepalive_timeout_ms': 3_000,
  })
  return { url, client }
}

function codecOf<M extends MethodName>(method: M) {
  const { request, response } = methods[method]
  return {
    path: `/${method}`,
    serialize: (value: RequestOf<M>) => Buffer.from(encode(request, value as never)),
    deserialize: (bytes: Buffer) => decode(response, bytes) as ResponseOf<M>,
  }
}

/** Asks a member without a leader to fail the request instead of blocking it. */
function metadata(): Metadata {
  const all = new Metadata()
  all.set('hasleader', 'true')
  return all
}

function unary<M extends MethodName>({ client }: Endpoint, method: M, request: RequestOf<M>, timeoutMs: number): Promise<ResponseOf<M>> {
  const { path, serialize, deserialize } = codecOf(method)
  // A member can report its status without a leader.
  const meta = method === 'etcdserverpb.Maintenance/Status' ? new Metadata() : metadata()
  return new Promise((resolve, reject) => {
    client.makeUnaryRequest(path, serialize, deserialize, request, meta, { deadline: Date.now() + timeoutMs }, (error, response) =>
      error || !response ? reject(failureOf(error)) : resolve(response),
    )
  })
}

function openStream<M extends MethodName>({ client }: Endpoint, method: M, request: Sent<RequestOf<M>>, timeoutMs?: number) {
  const { path, serialize, deserialize } = codecOf(method)
  const options = timeoutMs === undefined ? {} : { deadline: Date.now() + timeoutMs }
  const stream: ClientDuplexStream<RequestOf<M>, ResponseOf<M>> = client.makeBidiStreamRequest(
    path,
    serialize,
    deserialize,
    metadata(),
    options,
  )
  // The reader gets the error by iterating. Without this listener, an error after the reader has left would be uncaught.
  stream.on('error', () => {})
  stream.write(request as RequestOf<M>)
  return stream
}

async function firstResponse<M extends MethodName>(endpoint: Endpoint, method: M, request: RequestOf<M>): Promise<ResponseOf<M>> {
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

/** Converts a gRPC error. Only its text reveals whether grpc-js had a connection to send on. */
function failureOf(error: unknown): LinkFailure {
  const { status: known } = error as Partial<LinkFailure>
  if (known !== undefined) return error as LinkFailure
  const { code = status.unknown, details, message } = (error ?? {}) as Partial<ServiceError>
  const text = (details || message || 'no answer').replace(/ Resolution note: $/, '')
  const unsent = code === status.unavailable && /^(No connection established|Name resolution failed)/.test(text)
  return failure(code, text, !unsent)
}
