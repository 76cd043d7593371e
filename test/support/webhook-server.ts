/** An admission and conversion webhook server for tests. It serves HTTPS with its own certificate and records every request. */
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { createPki } from '../../src/cluster/threads/pki/drivers/pki.js'
import type { Loose } from './resource-harness.js'

/** An AdmissionResponse without its uid. `patch` is a list of JSON Patch operations. */
export interface WebhookAnswer {
  readonly allowed: boolean
  readonly status?: { readonly message?: string; readonly reason?: string; readonly code?: number }
  readonly patch?: readonly { readonly op: string; readonly path: string; readonly value?: unknown }[]
  readonly warnings?: readonly string[]
  readonly auditAnnotations?: Readonly<Record<string, string>>
}

export type AnswerReview = (request: Loose) => WebhookAnswer | Promise<WebhookAnswer>

export interface WebhookServer {
  readonly port: number
  /** The server's CA certificate as base64-encoded PEM, the format of caBundle. */
  readonly caBundle: string
  /** Every AdmissionReview or ConversionReview request received, with its path. */
  readonly asked: { readonly path: string; readonly request: Loose; readonly headers: Readonly<Record<string, Loose>> }[]
  /** Returns a URL-based clientConfig for this path. */
  at(path: string): { url: string; caBundle: string }
  close(): Promise<void>
}

export interface WebhookHandlers {
  readonly admission?: Readonly<Record<string, AnswerReview>>
  /** Handlers by path. Each returns a ConversionReview response without its uid. */
  readonly conversion?: Readonly<Record<string, (request: Loose) => Loose>>
}

/** `names` are DNS names for the certificate, in addition to localhost and 127.0.0.1. */
export async function createWebhookServer(
  { admission = {}, conversion = {} }: WebhookHandlers,
  names: string[] = [],
): Promise<WebhookServer> {
  const pki = createPki({ clusterName: 'webhook', dnsNames: ['localhost', ...names], ipAddresses: ['127.0.0.1'] })
  const asked: WebhookServer['asked'] = []
  const answer = async (path: string, { apiVersion, kind, request }: Loose): Promise<Loose> => {
    const { uid } = request
    const convert = conversion[path]
    if (convert) return { apiVersion, kind, response: { uid, ...convert(request) } }
    const { patch, ...rest } = (await admission[path]?.(request)) ?? { allowed: true }
    const patched = patch ? { patchType: 'JSONPatch', patch: Buffer.from(JSON.stringify(patch)).toString('base64') } : {}
    return { apiVersion, kind, response: { uid, ...rest, ...patched } }
  }
  const server = createServer({ key: pki.serverKey, cert: pki.serverCertificate }, async (request, response) => {
    const chunks: Buffer[] = []
    for await (const chunk of request) chunks.push(chunk as Buffer)
    const path = new URL(request.url ?? '/', 'https://any').pathname
    const review = JSON.parse(Buffer.concat(chunks).toString()) as Loose
    asked.push({ path, request: review.request, headers: request.headers })
    const body = JSON.stringify(await answer(path, review))
    response.setHeader('content-type', 'application/json').end(body)
  })
  await new Promise<void>((resolve) => server.listen(0, '0.0.0.0', resolve))
  const { port } = server.address() as AddressInfo
  const caBundle = Buffer.from(pki.caCertificate).toString('base64')
  return {
    port,
    caBundle,
    asked,
    at: (path) => ({ url: `https://127.0.0.1:${port}${path}`, caBundle }),
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve())
        server.closeAllConnections()
      }),
  }
}
