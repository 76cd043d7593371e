/** A kubeconfig's `tls-server-name`, which may be an IP address. */
import { createServer } from 'node:https'
import t from 'tap'
import { createPki } from '../../../src/cluster/threads/pki/drivers/pki.js'
import { connect } from '../../../src/cluster/threads/remote/drivers/api-connection.js'
import { HttpEndpoint } from '../../../src/kubernetes/client/drivers/http-endpoint.js'
import { serve } from '../../support/image-store.js'

const pki = createPki({ clusterName: 'x', dnsNames: ['api.test'], ipAddresses: ['127.0.0.1', '192.0.2.1'] })
const ca = pki.caCertificate

const clients = {
  async 'the API client'(server, serverName) {
    const response = await new HttpEndpoint(server, { ca, serverName }).begin({ method: 'GET', path: '/' }, undefined)
    response.resume()
  },
  'connect()'(server, name) {
    const cluster = { server, 'certificate-authority-data': btoa(ca), 'tls-server-name': name }
    const contexts = [{ name: 'x', context: { cluster: 'x', user: 'x' } }]
    const users = [{ name: 'x', user: { token: 'x' } }]
    return connect({ kubeconfig: JSON.stringify({ 'current-context': 'x', clusters: [{ name: 'x', cluster }], contexts, users }) })
  },
}

for (const [title, request] of Object.entries(clients))
  t.test(`${title} verifies the name, and sends it only if it is not an address`, async (t) => {
    const sent = []
    const server = createServer({ cert: pki.serverCertificate, key: pki.serverKey }, ({ socket }, response) => {
      sent.push(socket.servername)
      response.writeHead(403, { connection: 'close' }).end()
    })
    const url = `https://${await serve(t, server)}`
    for (const name of ['api.test', '192.0.2.1']) await request(url, name).catch(() => {})
    for (const name of ['other.test', '192.0.2.2']) await t.rejects(request(url, name), /does not match certificate's altnames/, name)
    t.strictSame(sent, ['api.test', false])
  })
