/** Helpers to start a full cluster in a test, send it HTTPS requests as the administrator or another user, and wait for conditions. */
import { Agent, type RequestOptions, request } from 'node:https'
import { describeCrashes } from '../../src/base/crash-report.js'
import { type Cluster, type ClusterOptions, createCluster } from '../../src/library/index.js'
import { unexpectedCrashes } from './crashes.js'

interface Teardown {
  teardown(end: () => Promise<unknown>): void
}

/** Starts a cluster and stops it at teardown. An actor crash that the test did not cause fails the test. */
export async function startCluster(t: Teardown, options: ClusterOptions = {}): Promise<Cluster> {
  const cluster = await createCluster(options)
  t.teardown(async () => {
    await cluster.stop()
    const state = describeCrashes(unexpectedCrashes(cluster.crashes()))
    if (state) throw Object.assign(new Error('An actor crashed'), { state })
  })
  return cluster
}

export { until } from './until.js'

export interface Answer {
  readonly status: number
  readonly headers: NodeJS.Dict<string | string[]>
  readonly text: string
  /** The parsed body, or undefined if it is not JSON. */
  // biome-ignore lint/suspicious/noExplicitAny: tests inspect responses of every kind
  readonly body: any
}

export interface Api {
  readonly server: string
  /** https.request options with the administrator's credentials and a keep-alive agent. */
  readonly tls: RequestOptions
  /** Sends a request. An object body is sent as JSON. Rejects if no complete response arrives. */
  request(method: string, path: string, body?: unknown, headers?: Record<string, string>, tls?: RequestOptions): Promise<Answer>
  close(): void
}

interface Kubeconfig {
  clusters: { cluster: { server: string; 'certificate-authority-data': string } }[]
  users: { user: { 'client-certificate-data': string; 'client-key-data': string } }[]
}

/** Creates an HTTPS client from the text of a kubeconfig. */
export function apiOf(kubeconfig: string): Api {
  const { clusters, users } = JSON.parse(kubeconfig) as Kubeconfig
  const [cluster, user] = [clusters[0]?.cluster, users[0]?.user]
  if (!cluster || !user) throw new Error('Cannot read the kubeconfig: it names no cluster or no user')
  const decode = (text: string) => Buffer.from(text, 'base64')
  const agent = new Agent({ keepAlive: true })
  const tls = {
    ca: decode(cluster['certificate-authority-data']),
    cert: decode(user['client-certificate-data']),
    key: decode(user['client-key-data']),
    agent,
  }
  return {
    server: cluster.server,
    tls,
    request: (method, path, body, headers = {}, own = tls) => send(new URL(path, cluster.server), method, body, headers, own),
    close: () => agent.destroy(),
  }
}

export function send(url: URL, method: string, body: unknown, headers: Record<string, string>, tls: RequestOptions): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const raw = typeof body === 'string' || body instanceof Uint8Array || body === undefined
    const payload = raw ? body : JSON.stringify(body)
    // Node sets Content-Length automatically only for methods that usually have a body.
    const length = payload === undefined || 'transfer-encoding' in headers ? {} : { 'content-length': Buffer.byteLength(payload as string) }
    const type = payload === undefined ? {} : { 'content-type': 'application/json' }
    const outgoing = request(url, { ...tls, method, headers: { ...length, ...type, ...headers } }, (response) => {
      const chunks: Buffer[] = []
      response.on('data', (chunk: Buffer) => chunks.push(chunk))
      response.once('error', reject)
      response.once('close', () => {
        if (!response.complete) return reject(new Error('the answer was cut short'))
        const text = Buffer.concat(chunks).toString()
        resolve({ status: response.statusCode ?? 0, headers: response.headers, text, body: parsed(text) })
      })
    })
    outgoing.once('error', reject)
    outgoing.end(payload)
  })
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
