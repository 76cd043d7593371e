/** Tests an admission webhook and an extension API server that run in a Pod behind a Service. */
import t from 'tap'
import { createPki } from '../../../src/cluster/threads/pki/drivers/pki.js'
import { apiOf, startCluster, until } from '../../support/cluster.js'

t.setTimeout(280_000)

/** The Pod's server. It denies every AdmissionReview, and responds to other requests with a discovery document. */
const program = `
const { createServer } = require('node:https')
const { KEY: key, CERTIFICATE: cert, CA: ca } = process.env
createServer({ key, cert, ca, requestCert: true, rejectUnauthorized: false }, (request, response) => {
  let text = ''
  request.on('data', (data) => (text += data))
  request.on('end', () => {
    response.setHeader('content-type', 'application/json')
    if (request.method === 'POST') {
      const { apiVersion, kind, request: { uid } } = JSON.parse(text)
      return response.end(JSON.stringify({ apiVersion, kind, response: { uid, allowed: false, status: { message: 'the pod says no' } } }))
    }
    const user = request.socket.authorized ? request.headers['x-remote-user'] : 'nobody who is vouched for'
    response.end(JSON.stringify({ kind: 'APIResourceList', groupVersion: 'pod.example.com/v1', resources: [], user }))
  })
}).listen(8443)`

t.test('the API server calls a webhook and an extension server in a Pod', async (t) => {
  const cluster = await startCluster(t, { runtime: 'process', nodes: 1 })
  const api = apiOf(cluster.kubeconfig)
  t.teardown(async () => api.close())
  const must = async (method: string, path: string, body?: unknown) => {
    const answer = await api.request(method, path, body)
    if (answer.status >= 300) throw new Error(`${method} ${path}: ${answer.status} ${answer.text}`)
    return answer.body
  }
  const pki = createPki({ clusterName: 'pod', dnsNames: ['extension.default.svc'], ipAddresses: [] })
  const caBundle = Buffer.from(pki.caCertificate).toString('base64')
  const { data } = await must('GET', '/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication')
  const environment = { KEY: pki.serverKey, CERTIFICATE: pki.serverCertificate, CA: data['requestheader-client-ca-file'] }
  const env = Object.entries(environment).map(([name, value]) => ({ name, value }))
  await must('POST', '/api/v1/namespaces/default/pods', {
    metadata: { name: 'extension', labels: { app: 'extension' } },
    spec: { containers: [{ name: 'server', image: 'node', command: ['node', '-e', program], env }] },
  })
  await must('POST', '/api/v1/namespaces/default/services', {
    metadata: { name: 'extension' },
    spec: { selector: { app: 'extension' }, ports: [{ port: 443, targetPort: 8443 }] },
  })
  const service = { namespace: 'default', name: 'extension' }
  await must('POST', '/apis/apiregistration.k8s.io/v1/apiservices', {
    metadata: { name: 'v1.pod.example.com' },
    spec: { group: 'pod.example.com', version: 'v1', groupPriorityMinimum: 100, versionPriority: 1, caBundle, service },
  })
  const served = await until('the extension server answers', async () => {
    const { status, body } = await api.request('GET', '/apis/pod.example.com/v1')
    return status === 200 && body
  })
  t.equal(served.user, 'kubernetes-admin', "the API server's client certificate is signed by the CA in extension-apiserver-authentication")

  await must('POST', '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations', {
    metadata: { name: 'extension' },
    webhooks: [
      {
        name: 'extension.example.com',
        clientConfig: { service, caBundle },
        rules: [{ operations: ['CREATE'], apiGroups: [''], apiVersions: ['v1'], resources: ['secrets'] }],
        sideEffects: 'None',
        admissionReviewVersions: ['v1'],
      },
    ],
  })
  const refused = await until('the webhook is asked', async () => {
    const { status, body } = await api.request('POST', '/api/v1/namespaces/default/secrets', { metadata: { generateName: 's-' } })
    return status !== 201 && body
  })
  t.equal(refused.message, 'admission webhook "extension.example.com" denied the request: the pod says no')
})
