/**
 * A sample extension API server. It serves wardle.example.com/v1alpha1 flunders from memory, and trusts the user header from front proxies
 * that the cluster's extension-apiserver-authentication ConfigMap allows.
 */
import type { IncomingMessage } from 'node:http'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import type { TLSSocket } from 'node:tls'
import { createPki } from '../../src/cluster/threads/pki/drivers/pki.js'
import type { Loose } from './resource-harness.js'

export interface ExtensionServer {
  readonly port: number
  /** The server's CA certificate, as base64-encoded PEM. */
  readonly caBundle: string
  close(): Promise<void>
}

const groupVersion = 'wardle.example.com/v1alpha1'
const resources = [
  { name: 'flunders', singularName: 'flunder', namespaced: true, kind: 'Flunder', verbs: ['create', 'delete', 'get', 'list', 'watch'] },
]

const flunder = {
  type: 'object',
  description: 'A flunder, whatever that is.',
  properties: { apiVersion: { type: 'string' }, kind: { type: 'string' }, metadata: { type: 'object' } },
  'x-kubernetes-group-version-kind': [{ group: 'wardle.example.com', version: 'v1alpha1', kind: 'Flunder' }],
}
const list = `/apis/${groupVersion}/namespaces/{namespace}/flunders`
/** The server's OpenAPI documents, by path. */
const documents: Readonly<Record<string, object>> = {
  '/openapi/v3': { paths: { [`apis/${groupVersion}`]: { serverRelativeURL: `/openapi/v3/apis/${groupVersion}?hash=1` } } },
  [`/openapi/v3/apis/${groupVersion}`]: {
    openapi: '3.0.0',
    info: { title: 'Wardle', version: 'v1' },
    paths: {
      [list]: {
        get: {
          responses: { 200: { description: 'OK' } },
          'x-kubernetes-group-version-kind': flunder['x-kubernetes-group-version-kind'][0],
        },
      },
    },
    components: { schemas: { 'com.example.wardle.v1alpha1.Flunder': flunder } },
  },
  '/openapi/v2': {
    swagger: '2.0',
    info: { title: 'Wardle', version: 'v1' },
    paths: { [list]: { get: { responses: { 200: { description: 'OK' } } } }, '/version/': {} },
    definitions: { 'com.example.wardle.v1alpha1.Flunder': flunder },
  },
}

/** `authentication`: data of the ConfigMap kube-system/extension-apiserver-authentication. */
export async function createExtensionServer(authentication: Record<string, string>, serviceName: string): Promise<ExtensionServer> {
  const pki = createPki({ clusterName: 'extension', dnsNames: [serviceName], ipAddresses: ['127.0.0.1'] })
  const flunders = new Map<string, Loose>()
  const watchers = new Set<(event: object) => void>()
  let revision = 0
  const change = (type: string, object: Loose): Loose => {
    object.metadata.resourceVersion = String(++revision)
    for (const tell of watchers) tell({ type, object })
    return object
  }
  const options = { key: pki.serverKey, cert: pki.serverCertificate, ca: authentication['requestheader-client-ca-file'] ?? '' }
  const server = createServer({ ...options, requestCert: true, rejectUnauthorized: false }, async (request, response) => {
    const reply = (status: number, body: object): void =>
      void response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body))
    const user = userOf(request, authentication)
    if (user === undefined) return reply(401, { kind: 'Status', apiVersion: 'v1', status: 'Failure', reason: 'Unauthorized', code: 401 })
    const { pathname: path, searchParams } = new URL(request.url ?? '/', 'https://any')
    if (path === `/apis/${groupVersion}`) return reply(200, { kind: 'APIResourceList', apiVersion: 'v1', groupVersion, resources })
    const document = documents[path]
    if (document) return reply(200, document)
    const [, namespace, name = ''] =
      /^\/apis\/wardle\.example\.com\/v1alpha1\/namespaces\/([^/]+)\/flunders(?:\/([^/]+))?$/.exec(path) ?? []
    if (namespace === undefined) return reply(404, { kind: 'Status', apiVersion: 'v1', status: 'Failure', reason: 'NotFound', code: 404 })
    if (request.method === 'POST') {
      const object = JSON.parse(await bodyOf(request)) as Loose
      const made = {
        ...object,
        apiVersion: groupVersion,
        kind: 'Flunder',
        metadata: { ...object.metadata, namespace, annotations: { user } },
      }
      flunders.set(object.metadata.name, made)
      return reply(201, change('ADDED', made))
    }
    const found = flunders.get(name)
    if (name !== '' && !found) return reply(404, { kind: 'Status', apiVersion: 'v1', status: 'Failure', reason: 'NotFound', code: 404 })
    if (request.method === 'DELETE' && found) {
      flunders.delete(name)
      return reply(200, change('DELETED', found))
    }
    if (found) return reply(200, found)
    if (searchParams.get('watch') !== 'true')
      return reply(200, {
        kind: 'FlunderList',
        apiVersion: groupVersion,
        metadata: { resourceVersion: String(revision) },
        items: [...flunders.values()],
      })
    response.writeHead(200, { 'content-type': 'application/json' }).flushHeaders()
    const tell = (event: object): void => void response.write(`${JSON.stringify(event)}\n`)
    watchers.add(tell)
    response.once('close', () => watchers.delete(tell))
  })
  await new Promise<void>((resolve) => server.listen(0, '0.0.0.0', resolve))
  return {
    port: (server.address() as AddressInfo).port,
    caBundle: Buffer.from(pki.caCertificate).toString('base64'),
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve())
        server.closeAllConnections()
      }),
  }
}

/** Returns the user name sent by the front proxy, or undefined if the client is not a trusted front proxy. */
function userOf({ socket, headers }: IncomingMessage, authentication: Record<string, string>): string | undefined {
  const { authorized, getPeerCertificate } = socket as TLSSocket
  const allowed = JSON.parse(authentication['requestheader-allowed-names'] ?? '[]') as string[]
  const [name = ''] = JSON.parse(authentication['requestheader-username-headers'] ?? '[]') as string[]
  if (!authorized || !allowed.includes(String(getPeerCertificate.call(socket).subject.CN))) return undefined
  return headers[name.toLowerCase()] as string | undefined
}

async function bodyOf(request: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = []
  for await (const chunk of request) chunks.push(chunk as Buffer)
  return Buffer.concat(chunks).toString()
}
