/** Test fixture: an API server on real sockets, with helpers to send JSON requests and to put test servers behind Services. */
import { request } from 'node:https'
import type { Loose } from './resource-harness.js'
import { createServerHarness, type ServerHarness } from './server-harness.js'
import { until as poll } from './until.js'

export interface ExtensionFixture {
  readonly harness: ServerHarness
  /** Sends a request and returns the response. `type` is the content type of the request body. */
  ask(method: string, path: string, body?: unknown, type?: string): Promise<{ status: number; body: Loose; text: string }>
  /** Like ask(), but returns only the body, and throws unless the response has this status code. */
  must(status: number, method: string, path: string, body?: unknown, type?: string): Promise<Loose>
  /** Puts a server of this process behind a Service in the default namespace. */
  serve(name: string, port: number, listening: number): Promise<void>
  /** Opens a watch and resolves with its first `count` events. */
  events(path: string, count: number, resourceVersion?: string): Promise<Loose[]>
  close(): Promise<void>
}

export const mergePatch = 'application/merge-patch+json'
export const jsonPatch = 'application/json-patch+json'
export const endpointSlices = '/apis/discovery.k8s.io/v1/namespaces/default/endpointslices'
/** A loopback address like those of Troupe's pods. It reaches any server that listens on all interfaces. */
const podAddress = '127.200.0.1'

export async function createExtensionFixture(): Promise<ExtensionFixture> {
  const harness = await createServerHarness()
  const fixture: ExtensionFixture = {
    harness,
    async ask(method, path, body, type = 'application/json') {
      const { status, json, text } = await harness.request(method, path, {
        headers: { 'content-type': type },
        ...(body === undefined ? {} : { body: JSON.stringify(body) }),
      })
      return { status, body: json, text }
    },
    async must(status, method, path, body, type) {
      const found = await fixture.ask(method, path, body, type)
      if (found.status !== status) throw new Error(`${method} ${path}: ${found.status}, not ${status}: ${found.text}`)
      return found.body
    },
    async serve(name, port, listening) {
      await fixture.must(201, 'POST', '/api/v1/namespaces/default/services', { metadata: { name }, spec: { ports: [{ port }] } })
      await fixture.must(201, 'POST', endpointSlices, {
        metadata: { name, labels: { 'kubernetes.io/service-name': name } },
        addressType: 'IPv4',
        endpoints: [{ addresses: [podAddress], conditions: { ready: true } }],
        ports: [{ name: '', port: listening }],
      })
    },
    events: (path, count, resourceVersion = '') =>
      new Promise((resolve, reject) => {
        const { port, pki } = harness
        const credentials = { ca: pki.caCertificate, cert: pki.adminCertificate, key: pki.adminKey }
        const asking = request(
          { host: '127.0.0.1', port, path: `${path}?watch=true&resourceVersion=${resourceVersion}`, agent: false, ...credentials },
          (response) => {
            let text = ''
            response.on('end', () => reject(new Error(`The watch ended early: ${text}`)))
            response.on('data', (data: Buffer) => {
              text += data.toString()
              const lines = text.split('\n').slice(0, -1)
              if (lines.length < count) return
              asking.destroy()
              resolve(lines.slice(0, count).map((line) => JSON.parse(line) as Loose))
            })
          },
        )
        asking.on('error', reject).end()
      }),
    close: () => harness.close(),
  }
  return fixture
}

/** Repeats the request until the response satisfies `wanted`. */
export async function until<T>(ask: () => Promise<T>, wanted: (answer: T) => boolean): Promise<T> {
  const [response] = await poll(String(wanted), async () => {
    const found = await ask()
    return wanted(found) && [found]
  })
  return response
}
