/** The API server over HTTPS, with real sockets, certificates and kubectl. */
import https from 'node:https'
import { createServer } from 'node:net'
import t from 'tap'
import WebSocket from 'ws'
import { createPki } from '../../../src/cluster/threads/pki/drivers/pki.js'
import type { KubeObject } from '../../../src/kubernetes/api/meta/object.js'
import { kubectlMinor, noKubectl } from '../../support/kubectl.js'
import { adminToken, createServerHarness } from '../../support/server-harness.js'
import { startWithPods } from '../../support/server-with-pods.js'

const harness = await startWithPods()
t.teardown(() => harness.close())
const { request, kubectl } = harness
const get = (path: string, headers: Record<string, string> = {}) => request('GET', path, { headers })

t.test('responses have the standard headers and the negotiated format', async (t) => {
  const plain = await get('/api/v1/namespaces/default', { 'audit-id': 'mine' })
  t.equal(plain.status, 200)
  t.equal(plain.headers['content-type'], 'application/json')
  t.equal(plain.headers['cache-control'], 'no-cache, private')
  t.equal(plain.headers['audit-id'], 'mine')
  t.ok(plain.text.startsWith('{"kind":"Namespace","apiVersion":"v1","metadata":{'))
  t.ok(plain.text.endsWith('}\n'))
  const pretty = await get('/api/v1/namespaces/default', { 'user-agent': 'curl/8.5.0' })
  t.ok(pretty.text.startsWith('{\n  "kind": "Namespace",'))
  const yaml = await get('/api/v1/namespaces/default', { accept: 'application/yaml' })
  t.equal(yaml.headers['content-type'], 'application/yaml')
  t.match(yaml.text, /^(.*\n)*kind: Namespace$/m)

  const table = await get('/api/v1/namespaces/default/pods?limit=1', { accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' })
  t.equal(table.json.kind, 'Table')
  t.equal(table.json.rows.length, 1)
  t.equal(table.json.rows[0].object.kind, 'PartialObjectMetadata')
  t.equal(table.json.columnDefinitions[0].name, 'Name')
  t.ok(table.json.metadata.continue)
  const whole = await get('/api/v1/namespaces/default/pods/p?includeObject=Object', {
    accept: 'application/json;as=Table;v=v1;g=meta.k8s.io',
  })
  t.equal(whole.json.rows[0].object.spec.nodeName, 'n1')
  const partial = await get('/api/v1/namespaces/default/pods', {
    accept: 'application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io',
  })
  t.equal(partial.json.kind, 'PartialObjectMetadataList')
  t.notOk(partial.json.items[0].spec)
  t.equal(
    (await get('/api/v1/namespaces/default/pods', { accept: 'application/json;as=PartialObjectMetadata;v=v1;g=meta.k8s.io' })).status,
    406,
  )
  t.match((await get('/api/v1/namespaces', { accept: 'text/html' })).json, { code: 406, reason: 'NotAcceptable' })

  const list = await get('/api/v1/namespaces/default/pods')
  t.equal(list.json.kind, 'PodList')
  t.notOk('kind' in list.json.items[0], 'items of a built-in list carry no kind')
})

t.test("unknown paths, methods and media types get upstream's errors", async (t) => {
  t.match((await get('/api/v1/namespaces/default/pods/none')).json, { code: 404, message: 'pods "none" not found' })
  t.match((await get('/api/v1/nothings')).json, { code: 404, message: 'the server could not find the requested resource' })
  t.match(await get('/apis/no.such.group/v1/things'), { status: 404, text: '404 page not found\n' })
  const unknown = await get('/nothing')
  t.equal(unknown.status, 404)
  t.equal(unknown.text, '404 page not found\n')
  t.match((await request('DELETE', '/api/v1/pods')).json, { code: 405, reason: 'MethodNotAllowed' })
  for (const path of ['/api/v2', '/apis/apps/v2', '/apis/apps/v2/deployments', '/api/v1/bindings', '/api/v1/namespaces/default/namespaces'])
    t.match((await get(path)).json, { code: 404, reason: 'NotFound', message: 'the server could not find the requested resource' }, path)
  for (const path of ['/healthz/', '/healthz/nothing', '/metrics/', '/openapi/v3/'])
    t.equal((await get(path)).text, '404 page not found\n', path)
  for (const path of ['/', '/index.html', '/livez', '/apis'])
    t.equal((await request('POST', path)).status, 200, `${path} accepts any method`)
  for (const path of ['/version', '/api', '/apis/apps/v1']) t.equal((await request('POST', path)).status, 405, path)
  const accepting = async (path: string, accept: string) => (await request('GET', path, { headers: { accept } })).json
  t.match(await accepting('/version', 'text/html'), {
    code: 406,
    message: /^406: Not Acceptable\n\nAvailable representations: application\/json$/,
  })
  t.match(await accepting('/apis/apps', 'application/json;as=Table;v=v1;g=meta.k8s.io'), {
    code: 406,
    message: /^only the following media types/,
  })
  t.match((await get('/api?pretty=true')).text, /^{\n {2}"kind"/)
})

t.test('request bodies must have a supported type and size', async (t) => {
  const post = (body: string, type: string | undefined, path = '/api/v1/namespaces/default/configmaps') =>
    request('POST', path, { body, headers: type === undefined ? {} : { 'content-type': type } })
  t.equal((await post('{"metadata":{"name":"untyped"}}', undefined)).status, 201, 'no content type means JSON')
  t.equal((await post('metadata: {name: yaml}', 'application/yaml; charset=utf-8')).status, 201)
  t.match((await post('{}', 'text/plain')).json, { code: 415, reason: 'UnsupportedMediaType' })
  t.match((await post(`{"data":{"a":"${'x'.repeat(3 * 1024 * 1024)}"}}`, 'application/json')).json, {
    code: 413,
    reason: 'RequestEntityTooLarge',
  })
  const warned = await post('{"metadata":{"name":"w"},"nothing":"\\"é"}', 'application/json')
  t.equal(warned.headers.warning, '299 - "unknown field \\"nothing\\""')
  t.match(
    (
      await post(
        '{"metadata":{"name":"w2"},"nothing":1}',
        'application/json',
        '/api/v1/namespaces/default/configmaps?fieldValidation=Strict',
      )
    ).json,
    { code: 400 },
  )
})

t.test('large responses are gzipped if the client accepts it', async (t) => {
  const { gunzipSync } = await import('node:zlib')
  await request('POST', '/api/v1/namespaces/default/configmaps', {
    body: JSON.stringify({ metadata: { name: 'big' }, data: { a: 'x'.repeat(200_000) } }),
    headers: { 'content-type': 'application/json' },
  })
  const packed = await get('/api/v1/namespaces/default/configmaps/big', { 'accept-encoding': 'gzip' })
  t.equal(packed.headers['content-encoding'], 'gzip')
  t.equal(packed.headers.vary, 'Accept-Encoding')
  t.equal(JSON.parse(gunzipSync(packed.body).toString()).data.a.length, 200_000)
  t.notOk(
    (await get('/api/v1/namespaces/default', { 'accept-encoding': 'gzip' })).headers['content-encoding'],
    'small responses are not compressed',
  )
  t.notOk((await get('/api/v1/namespaces/default/configmaps/big')).headers['content-encoding'])
})

t.test('discovery and OpenAPI are cacheable, and /version and /metrics are served', async (t) => {
  const accept = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList,application/json'
  const apis = await get('/apis', { accept })
  t.equal(apis.headers['content-type'], 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList')
  t.equal(apis.json.kind, 'APIGroupDiscoveryList')
  t.equal((await get('/apis', { accept, 'if-none-match': String(apis.headers.etag) })).status, 304)
  t.equal((await get('/apis')).json.kind, 'APIGroupList')
  t.equal((await get('/apis/apps/')).json.kind, 'APIGroup')
  t.equal((await get('/apis/apps/v1')).json.kind, 'APIResourceList')
  const { paths } = (await get('/openapi/v3')).json
  const at = paths['apis/apps/v1'].serverRelativeURL as string
  const document = await get(at)
  t.equal(document.json.openapi, '3.0.0')
  t.equal(document.headers['cache-control'], 'public, immutable')
  const moved = await get('/openapi/v3/apis/apps/v1?hash=OLD')
  t.equal(moved.status, 301)
  t.equal(moved.headers.location, at)
  const v2 = await get('/openapi/v2', { accept: 'application/com.github.proto-openapi.spec.v2@v1.0+protobuf' })
  t.equal(v2.status, 200)
  t.equal(v2.headers['content-type'], 'application/com.github.proto-openapi.spec.v2.v1.0+protobuf', "a media type that Go's parser accepts")
  t.match(v2.text, /io\.k8s\.api\.core\.v1\.Pod/)
  t.match((await get('/version')).json, { major: '1', minor: '36' })
  t.match(
    (await get('/metrics')).text,
    /^apiserver_request_total\{code="200",.*resource="namespaces",scope="resource",.*verb="GET",version="v1"\} \d+$/m,
  )
  await get('/api/v1/namespaces?watch=1&timeoutSeconds=1&resourceVersion=0')
  const { text } = await get('/metrics')
  t.match(text, /^apiserver_longrunning_requests\{.*resource="namespaces",scope="cluster",subresource="",verb="WATCH",version="v1"\} 0$/m)
  t.match(text, /^apiserver_watch_events_total\{group="",resource="namespaces",version="v1"\} [1-9]\d*$/m)
  t.match(text, /^apiserver_response_sizes_count\{.*resource="namespaces".*\} [1-9]\d*$/m)
  t.match(text, /^apiserver_resource_objects\{group="",resource="namespaces"\} [1-9]\d*$/m)
  t.match((await get('/metrics/slis')).text, /^kubernetes_healthcheck\{name="etcd",type="readyz"\} 1$/m)
  t.match(text, /^apiserver_current_inflight_requests\{request_kind="readOnly"\} 1$/m)
  t.match(text, /^kubernetes_build_info\{.*minor="36".*\} 1$/m)
})

t.test('anonymous, token, impersonated and untrusted requests are authenticated correctly', async (t) => {
  const nobody = (headers: Record<string, string> = {}, path = '/api/v1/namespaces') => request('GET', path, { as: 'nobody', headers })
  t.match((await nobody()).json, {
    code: 403,
    message: 'namespaces is forbidden: User "system:anonymous" cannot list resource "namespaces" in API group "" at the cluster scope',
  })
  t.equal((await nobody()).headers['x-content-type-options'], 'nosniff')
  t.equal((await nobody({}, '/healthz')).text, 'ok')
  t.equal((await nobody({}, '/version')).status, 200, '/version is public')
  t.match((await nobody({ authorization: 'Bearer wrong' })).json, { code: 401, reason: 'Unauthorized', message: 'Unauthorized' })
  t.equal((await nobody({ authorization: `Bearer ${adminToken}` })).status, 200)
  t.match((await nobody({ authorization: 'Bearer bob-token' })).json, { message: /User "bob"/ })
  t.match((await request('GET', '/api/v1/namespaces', { headers: { 'impersonate-user': 'eve' } })).json, { message: /User "eve"/ })
  t.match(await request('GET', '/api/v1/namespaces', { headers: { 'impersonate-group': 'g' } }), {
    status: 400,
    text: /without impersonating a user name/,
  })
  const extra = { 'impersonate-user': 'eve', 'impersonate-extra-example.com%2fteam': 'a' }
  t.match((await request('GET', '/api/v1/namespaces', { headers: extra })).json, {
    code: 403,
    message: /^namespaces is forbidden: User "eve"/,
  })
  const other = await createPki({ clusterName: 'other', dnsNames: ['localhost'], ipAddresses: ['127.0.0.1'] })
  const foreign = await new Promise<number | undefined>((resolve, reject) => {
    https
      .get(
        {
          host: '127.0.0.1',
          port: harness.port,
          path: '/version',
          ca: harness.pki.caCertificate,
          cert: other.adminCertificate,
          key: other.adminKey,
          agent: false,
        },
        (response) => resolve(response.resume().statusCode),
      )
      .on('error', reject)
  })
  t.equal(foreign, 401, 'a certificate from another CA is rejected')
})

t.test('a service account token is valid until the account is deleted', async (t) => {
  const json = { 'content-type': 'application/json' }
  const account = await request('POST', '/api/v1/namespaces/default/serviceaccounts', {
    headers: json,
    body: '{"metadata":{"name":"robot"}}',
  })
  const { uid } = account.json.metadata
  const { token } = await harness.identity.signToken({
    namespace: 'default',
    serviceAccount: { name: 'robot', uid },
    audiences: [],
    expirationSeconds: 3600,
  })
  const as = (path: string, method = 'GET', body?: string) =>
    request(method, path, {
      as: 'nobody',
      headers: { authorization: `Bearer ${token}`, ...json },
      ...(body === undefined ? {} : { body }),
    })
  const self = await as('/apis/authentication.k8s.io/v1/selfsubjectreviews', 'POST', '{}')
  t.equal(self.status, 201)
  t.match(self.json.status.userInfo, {
    username: 'system:serviceaccount:default:robot',
    uid,
    groups: ['system:serviceaccounts', 'system:serviceaccounts:default', 'system:authenticated'],
  })
  t.match(self.json.status.userInfo.extra['authentication.kubernetes.io/credential-id'], [/^JTI=/])
  const review = (text: string, audiences?: string[]) =>
    request('POST', '/apis/authentication.k8s.io/v1/tokenreviews', {
      headers: json,
      body: JSON.stringify({ spec: { token: text, ...(audiences ? { audiences } : {}) } }),
    })
  t.match((await review(token)).json.status, { authenticated: true, user: { username: 'system:serviceaccount:default:robot' } })
  t.matchOnly((await review(token, ['vault'])).json.status, { user: {}, error: /audiences/ })
  t.strictSame((await review('x')).json.status, { user: {}, error: 'invalid bearer token' })
  t.match((await review('')).json, { code: 400, message: 'token is required for TokenReview in authentication' })
  const keys = (await get('/openid/v1/jwks')).json.keys
  t.match(keys[0], { kty: 'EC', alg: 'ES256', use: 'sig' })
  t.notOk('d' in keys[0], 'the private key is not published')
  t.match((await get('/.well-known/openid-configuration')).json, { issuer: 'https://kubernetes.default.svc.cluster.local' })
  const tampered = `${token.slice(0, -4)}${token.endsWith('AAAA') ? 'BBBB' : 'AAAA'}`
  t.equal((await request('GET', '/version', { as: 'nobody', headers: { authorization: `Bearer ${tampered}` } })).status, 401)
  await request('DELETE', '/api/v1/namespaces/default/serviceaccounts/robot')
  t.equal((await as('/version')).status, 401)
})

t.test('access reviews are validated and evaluated', async (t) => {
  const accessReview = async (kind: string, spec: object, namespace = '') => {
    const path = `/apis/authorization.k8s.io/v1/${namespace}${kind.toLowerCase()}s`
    return (
      await request('POST', path, {
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ kind, apiVersion: 'authorization.k8s.io/v1', spec }),
      })
    ).json
  }
  const resourceAttributes = { verb: 'get', resource: 'pods', namespace: 'default' }
  t.strictSame((await accessReview('SelfSubjectAccessReview', { resourceAttributes })).status, { allowed: true })
  t.strictSame((await accessReview('SubjectAccessReview', { user: 'bob', resourceAttributes })).status, { allowed: false })
  t.match(
    (
      await accessReview('SubjectAccessReview', {
        user: 'bob',
        nonResourceAttributes: { path: '/api', verb: 'get' },
        groups: ['system:authenticated'],
      })
    ).status,
    { allowed: true, reason: /^RBAC: allowed by ClusterRoleBinding "system:discovery"/ },
  )
  t.match(await accessReview('SubjectAccessReview', { resourceAttributes }), {
    code: 422,
    message: /at least one of user or group must be specified/,
  })
  t.match(
    await accessReview(
      'LocalSubjectAccessReview',
      { user: 'bob', resourceAttributes: { verb: 'get', resource: 'pods', namespace: 'x' } },
      'namespaces/default/',
    ),
    { code: 422, message: /must match metadata.namespace/ },
  )
  const list = { verb: 'list', resource: 'pods' }
  t.match(await accessReview('SelfSubjectAccessReview', { resourceAttributes: { ...list, labelSelector: { rawSelector: 'a b' } } }), {
    metadata: { managedFields: [{ operation: 'Update' }] },
    status: { allowed: true, evaluationError: 'spec.resourceAttributes.labelSelector ignored due to parse error' },
  })
  const requirements = [
    { key: 'a', operator: 'In', values: ['b'] },
    { key: 'a', operator: 'Later' },
  ]
  t.match((await accessReview('SelfSubjectAccessReview', { resourceAttributes: { ...list, fieldSelector: { requirements } } })).status, {
    evaluationError: 'spec.resourceAttributes.fieldSelector partially ignored due to parse error',
  })
  t.match(
    await accessReview('SubjectAccessReview', {
      user: 'bob',
      resourceAttributes: { ...list, labelSelector: { requirements: [{ key: '-', operator: 'In' }] } },
    }),
    {
      code: 422,
      message: /^\.authorization\.k8s\.io "" is invalid: \[spec.*\[0\]\.values: Required value.*\[0\]\.key: Invalid value: "-"/,
    },
  )
  t.strictSame((await accessReview('SelfSubjectRulesReview', { namespace: 'default' })).spec, {}, 'the response has an empty spec')
  t.match(await accessReview('SelfSubjectRulesReview', {}), { code: 400, message: 'no namespace on request' })
})

t.test('a watch sends its head at once, then one event per line', async (t) => {
  const { resourceVersion } = (await get('/api/v1/namespaces/default/configmaps')).json.metadata
  const lines = await new Promise<ReturnType<typeof JSON.parse>[]>((resolve, reject) => {
    const path = `/api/v1/namespaces/default/configmaps?watch=1&resourceVersion=${resourceVersion}`
    const watchRequest = https.get(
      {
        host: '127.0.0.1',
        port: harness.port,
        path,
        ca: harness.pki.caCertificate,
        agent: false,
        headers: { authorization: `Bearer ${adminToken}`, accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' },
      },
      (response) => {
        let text = ''
        void request('POST', '/api/v1/namespaces/default/configmaps', {
          headers: { 'content-type': 'application/json' },
          body: '{"metadata":{"name":"seen"}}',
        }).then(() => request('DELETE', '/api/v1/namespaces/default/configmaps/seen'))
        response.on('data', (part: Buffer) => {
          text += part.toString()
          const whole = text.split('\n').slice(0, -1)
          if (whole.length < 2) return
          watchRequest.destroy()
          resolve(whole.map((line) => JSON.parse(line)))
        })
      },
    )
    watchRequest.on('error', (error) => (watchRequest.destroyed ? undefined : reject(error)))
  })
  t.match(lines, [
    { type: 'ADDED', object: { kind: 'Table', rows: [{ cells: ['seen'] }] } },
    { type: 'DELETED', object: { kind: 'Table' } },
  ])
  t.ok(lines[0].object.columnDefinitions.length > 0)
  t.equal(lines[1].object.columnDefinitions, null, 'only the first event has column definitions')
})

t.test('a watch over a WebSocket sends one message per event', async (t) => {
  const socket = new WebSocket(`wss://127.0.0.1:${harness.port}/api/v1/namespaces?watch=1`, {
    ca: harness.pki.caCertificate,
    headers: { authorization: `Bearer ${adminToken}` },
  })
  const [message] = await new Promise<[Buffer, boolean]>((resolve, reject) => {
    socket.once('message', (data: Buffer, binary) => resolve([data, binary]))
    socket.once('error', reject)
  })
  t.match(JSON.parse(message.toString()), { type: 'ADDED', object: { kind: 'Namespace' } })
  socket.terminate()
})

t.test('an unexpected error is logged and becomes a 500, and the next request is served', async (t) => {
  const { get: whole } = harness.resources.lookup
  const lookup = harness.resources.lookup as { get: typeof whole }
  lookup.get = (resource, namespace, name): KubeObject | undefined => {
    if (name === 'bug') throw new TypeError('a bug')
    return whole.call(lookup, resource, namespace, name)
  }
  const failed = await get('/api/v1/namespaces/default/pods/bug/log')
  lookup.get = whole
  t.match(failed.json, { code: 500, reason: 'InternalError', message: 'Internal error occurred: a bug' })
  t.ok(harness.logs.some(({ level, fields }) => level === 'error' && fields?.error === 'a bug'))
  t.equal((await get('/healthz')).status, 200)
})

t.test("the timeout parameter shortens a request's deadline", async (t) => {
  t.match((await get('/api/v1/namespaces?timeout=x')).json, { code: 400, message: /invalid timeout specified in the request URL/ })
  t.match((await get('/api/v1/namespaces?resourceVersion=999999&timeout=50ms')).json, {
    code: 504,
    reason: 'Timeout',
    message: 'Timeout: request did not complete within the allotted timeout',
  })
})

t.test('common kubectl commands work', { skip: noKubectl() }, async (t) => {
  const ok = async (...args: string[]) => {
    const { code, stdout, stderr } = await kubectl(...args)
    t.equal(code, 0, `${args.join(' ')} ${stderr}`)
    return stdout
  }
  t.match(await ok('version'), /Server Version: .*v1\.36/)
  t.match(await ok('get', 'namespaces'), /^default /m)
  t.match(await ok('create', 'namespace', 'made'), /namespace\/made created/, 'its body is protobuf')
  t.match(await ok('get', 'ns', 'made', '-o', 'yaml'), /^kind: Namespace$/m)
  t.match(await ok('api-resources', '--api-group=apps'), /^deployments +deploy +apps\/v1/m)
  t.match(await ok('explain', 'pod.spec.containers.image'), /FIELD: +image <string>/)
  t.match(await ok('explain', 'pod.spec.containers.image'), /DESCRIPTION:\n +Container image name/)
  t.match(await ok('create', 'clusterrole', 'granter', '--verb=create', '--resource=roles'), /created/)
  t.match(await ok('create', 'clusterrolebinding', 'granters', '--clusterrole=granter', '--user=bob'), /created/)
  t.match(
    (await kubectl('create', 'role', 'r', '--verb=get', '--resource=pods', '--as', 'bob')).stderr,
    /is attempting to grant RBAC permissions not currently held:\n\{APIGroups:\[""\], Resources:\["pods"\], Verbs:\["get"\]\}/,
  )
  if (kubectlMinor() >= 28) t.match(await ok('auth', 'whoami'), /kubernetes-admin/)
  t.match(await ok('auth', 'can-i', 'get', 'pods'), /^yes/)
  t.match(await ok('auth', 'can-i', '--list', '--as', 'bob'), /selfsubjectaccessreviews/)
  t.equal((await kubectl('auth', 'can-i', 'get', 'pods', '--as', 'bob')).stdout.trim(), 'no')
  t.match(
    (await kubectl('get', 'pods', '--as', 'bob')).stderr,
    /Error from server \(Forbidden\): pods is forbidden: User "bob" cannot list resource "pods" in API group "" in the namespace "default"/,
  )
  t.match((await kubectl('get', 'nothings')).stderr, /the server doesn't have a resource type "nothings"/)
  t.equal(await ok('logs', 'p', '--tail=3'), 'line 1\nline 2\nline 3\n')
  t.equal(await ok('exec', 'p', '--', 'echo', 'from', 'kubectl'), 'from kubectl\n')
  t.match(await kubectl('exec', 'p', '--', 'false'), { code: 7, stderr: /command terminated with exit code 7/ })
})

t.test('a stopping server ends its watches and closes its connections', async (t) => {
  const harness = await createServerHarness()
  const agent = new https.Agent({ keepAlive: true, ca: harness.pki.caCertificate })
  let closed: Promise<void> | undefined
  const ended = new Promise<string>((resolve, reject) => {
    https.get(
      {
        host: '127.0.0.1',
        port: harness.port,
        path: '/api/v1/namespaces?watch=1',
        agent,
        headers: { authorization: `Bearer ${adminToken}` },
      },
      (response) => {
        response.once('data', () => (closed = harness.close(3_600_000)))
        response.on('end', () => resolve('end')).on('error', reject)
      },
    )
  })
  t.equal(await ended, 'end')
  await t.resolves(closed, 'it closes without waiting for the grace period of an hour')
  agent.destroy()
})

t.test('listening on a port that is in use fails', async (t) => {
  const { httpListener } = await import('../../../src/kubernetes/http/drivers/http.js')
  const pki = await createPki({ clusterName: 'x', dnsNames: [], ipAddresses: ['127.0.0.1'] })
  const taken = createServer().listen(0, '127.0.0.1')
  await new Promise((resolve) => taken.once('listening', resolve))
  const { port } = taken.address() as { port: number }
  await t.rejects(
    httpListener.listen({
      host: '127.0.0.1',
      port,
      certificate: pki.serverCertificate,
      key: pki.serverKey,
      clientCa: pki.caCertificate,
      serve: async () => ({ type: 'whole', status: 200, headers: {}, body: '' }),
    }),
    { code: 'ListenFailed' },
  )
  taken.close()
})
