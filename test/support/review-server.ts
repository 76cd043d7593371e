/**
 * A fake server for the API server's authentication and authorization requests: an OpenID issuer, a token webhook or an authorization
 * webhook.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import type { Test } from 'tap'
import { createPki } from '../../src/cluster/threads/pki/drivers/pki.js'

export const pki = createPki({ clusterName: 'elsewhere', dnsNames: ['localhost'], ipAddresses: ['127.0.0.1'] })

/** Starts an HTTPS server with a certificate from `pki` and returns its URL. Responds with 404 if `answer` returns undefined. */
export async function serve(t: Test, answer: (request: IncomingMessage, body: string) => unknown): Promise<string> {
  const server = createServer({ cert: pki.serverCertificate, key: pki.serverKey }, (request: IncomingMessage, response: ServerResponse) => {
    let body = ''
    request.on('data', (part: Buffer) => (body += part))
    request.on('end', () => {
      const value = answer(request, body)
      response.writeHead(value === undefined ? 404 : 200, { 'content-type': 'application/json' }).end(JSON.stringify(value ?? {}))
    })
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  t.teardown(() => {
    server.closeAllConnections()
    server.close()
  })
  return `https://127.0.0.1:${(server.address() as AddressInfo).port}`
}
