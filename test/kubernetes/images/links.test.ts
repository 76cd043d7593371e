/** Pulls over bad links, with stale logins, private CAs and the local registry names of other tools. The registry is a mock. */
import { randomBytes } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import { connect } from 'node:net'
import { dirname, join } from 'node:path'
import { pipeline } from 'node:stream'
import t from 'tap'
import { createPki } from '../../../src/cluster/threads/pki/drivers/pki.js'
import { networkFlags } from '../../../src/kubernetes/images/node-options.js'
import { buildImage } from '../../support/image-builder.js'
import { serve, temporaryStore } from '../../support/image-store.js'

t.setTimeout(120_000)
const image = await buildImage([[{ name: 'data', content: randomBytes(90_000) }]])
const [layer, { digest: id }] = image.blobs
const isLayer = ({ url }) => url.includes(layer.digest)
const startOf = ({ headers }) => Number(/\d+/.exec(headers.range ?? '0')[0])
const portOf = (host) => host.split(':')[1]
const pki = createPki({ clusterName: 'registry', dnsNames: ['registry.test'], ipAddresses: [] })

/** Serves the image under every name. `intercept` returns a truthy value for the requests that it handles. */
const registry =
  (intercept = (_request, _response) => false) =>
  (request, response) =>
    intercept(request, response) || response.end((image.blobs.find(({ digest }) => request.url.includes(digest)) ?? image.root).bytes)

function write(path, content, mode = 0o644) {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, content, { mode })
}

t.test('broken downloads', async (t) => {
  const rangeFrom = (start) => ({ 'content-range': `bytes ${start}-${layer.size - 1}/${layer.size}` })
  /** `send` handles the requests for the layer. It calls `cut` to close the connection once the client has some of the bytes. */
  async function pull(t, send) {
    const starts = []
    let onProgress = () => {}
    const cut = (response) => (onProgress = () => response.destroy())
    const handle = (request, response) => {
      onProgress = () => {}
      return send(response, startOf(request), starts.push(startOf(request)), cut)
    }
    const host = await serve(
      t,
      registry((request, response) => isLayer(request) && handle(request, response)),
    )
    const result = await temporaryStore(t)
      .store.pull(`${host}/app`, { onProgress: () => onProgress() })
      .catch((error) => error)
    return { result, starts }
  }
  const sendPart = (response, start, cut) => {
    response.writeHead(start ? 206 : 200, rangeFrom(start)).write(layer.bytes.subarray(start, start + 10_000))
    return start + 10_000 < layer.size ? cut(response) : response.end()
  }
  t.jobs = 7
  t.test('any number of cuts is survived while each attempt advances', async (t) => {
    const { result, starts } = await pull(t, (response, start, _, cut) => sendPart(response, start, cut))
    t.has(result, { id })
    t.ok(starts.length >= 10)
  })
  t.test('an outage in the middle of a download is outlasted', async (t) => {
    const { result } = await pull(t, (response, start, attempt, cut) =>
      attempt === 1 ? sendPart(response, start, cut) : attempt <= 5 && response.writeHead(503).end(),
    )
    t.has(result, { id })
  })
  t.test('a server that ignores ranges and always cuts at the same place is given up on', async (t) => {
    const { result, starts } = await pull(t, (response, _, __, cut) => response.write(layer.bytes.subarray(0, 1)) && cut(response))
    t.match([result.code, starts.length], ['RegistryUnavailable', 7])
  })
  t.test('a server that never sends anything is tried four times', async (t) => {
    const { result, starts } = await pull(t, (response) => response.writeHead(503).end())
    t.same([result.code, starts], ['RegistryUnavailable', [0, 0, 0, 0]])
  })
  t.test('a body without a length, and ranges shorter than requested', async (t) => {
    const { result, starts } = await pull(t, (response, start) =>
      start
        ? response.writeHead(206, rangeFrom(start)).end(layer.bytes.subarray(start, start + 50_000))
        : response.socket.end(Buffer.concat([Buffer.from('HTTP/1.0 200 OK\r\n\r\n'), layer.bytes.subarray(0, 100)])),
    )
    t.has([result, starts], [{ id }, [0, 100, 50_100]])
  })
  for (const [name, status, headers] of [
    ['a rejected range', 416, {}],
    ['a wrong range', 206, rangeFrom(5)],
  ])
    t.test(`${name} restarts the download`, async (t) => {
      const { result, starts } = await pull(t, (response, start, attempt, cut) =>
        attempt === 1 ? sendPart(response, start, cut) : start > 0 && response.writeHead(status, headers).end(layer.bytes.subarray(5)),
      )
      t.has([result, starts.length, starts[2]], [{ id }, 3, 0])
    })
})

t.test('saved logins', async (t) => {
  const [right, stale] = ['me:right', 'me:expired'].map(btoa)
  let [refusal, tokens] = [403, 0]
  const host = await serve(
    t,
    registry((request, response) => {
      const { url, headers } = request
      if (url.startsWith('/token')) {
        if (headers.authorization === `Basic ${stale}`) return response.writeHead(refusal).end()
        return response.end(JSON.stringify({ token: `${headers.authorization ? 'private' : 'public'}-${++tokens}` }))
      }
      if (url.includes('expiring') && isLayer(request) && headers.authorization?.endsWith('-1')) return response.writeHead(403).end()
      if (headers.authorization?.startsWith(url.includes('private') ? 'Bearer private' : 'Bearer'))
        return url.includes('absent') && response.writeHead(404).end()
      return response.writeHead(401, { 'www-authenticate': `Bearer realm="http://${host}/token"` }).end()
    }),
  )
  const config = (auth) => JSON.stringify({ auths: { [host]: { auth } } })
  const { store, home } = temporaryStore(t)
  t.has(await store.pull(`${host}/expiring`), { id }, 'a token that expires with 403 is replaced')
  write(join(home, 'config.json'), config(stale))
  for (refusal of [400, 401, 403, 404, 429]) t.has(await store.pull(`${host}/public`), { id }, `a public image after ${refusal}`)
  refusal = 401
  await t.rejects(store.pull(`${host}/private`), { code: 'RegistryUnauthorized', message: /credentials were rejected/ })
  const credentials = [{ username: 'me', password: 'expired' }]
  await t.rejects(store.pull(`${host}/public`, { credentials }), { code: 'RegistryUnauthorized' }, 'a wrong pull secret is not skipped')

  for (const [variables, file] of [
    [{ XDG_RUNTIME_DIR: join(home, 'run') }, 'run/containers/auth.json'],
    [{ REGISTRY_AUTH_FILE: join(home, 'own.json') }, 'own.json'],
    [{ XDG_CONFIG_HOME: join(home, 'config') }, 'config/containers/auth.json'],
  ]) {
    write(join(home, file), `\uFEFF${config(right)}`)
    const { store } = temporaryStore(t, { DOCKER_CONFIG: home, ...variables })
    t.has(await store.pull(`${host}/private`), { id }, file)
    await t.rejects(store.pull(`${host}/private-absent`), { code: 'ImageNotFound' })
  }
})

t.test('private CAs and client certificates', async (t) => {
  async function storeFor(serverOptions, variables = {}) {
    const tls = await serve(t, createTlsServer({ cert: pki.serverCertificate, key: pki.serverKey, ...serverOptions }, registry()))
    const proxy = createServer().on('connect', (_, socket) => {
      socket.write('HTTP/1.1 200 OK\r\n\r\n')
      pipeline(socket, connect(Number(portOf(tls)), '127.0.0.1'), socket, () => {})
    })
    return temporaryStore(t, { HTTPS_PROXY: await serve(t, proxy), TROUPE_REGISTRY_MIRRORS: '', ...variables })
  }
  const name = 'registry.test/app'
  const shared = t.testdir({ 'ca.pem': `# A comment\r\n${pki.caCertificate.replaceAll('\n', '\r\n')}` })
  for (const variables of [{ SSL_CERT_FILE: join(shared, 'ca.pem') }, { SSL_CERT_DIR: `/absent:${shared}` }])
    t.has(await (await storeFor({}, variables)).store.pull(name), { id }, Object.keys(variables)[0])

  const { store, home } = await storeFor({ requestCert: true, ca: pki.caCertificate })
  write(join(home, 'certs.d/other.test/ca.crt'), pki.caCertificate)
  await t.rejects(store.pull(name), { message: /untrusted certificate/ }, "another registry's CA is not trusted")
  const own = join(home, 'certs.d/registry.test')
  write(join(own, 'ca.crt'), pki.caCertificate)
  await t.rejects(store.pull(name), { message: /needs a client certificate/ })
  write(join(own, 'client.cert'), pki.adminCertificate)
  await t.rejects(store.pull(name), { code: 'InvalidOption', message: /client[.]key/ })
  write(join(own, 'client.key'), pki.adminKey)
  t.has(await store.pull(name), { id })
})

t.test('names of this machine need no DNS, TLS, proxy or mirror', async (t) => {
  const port = portOf(await serve(t, registry()))
  const proxied = []
  const proxy = await serve(
    t,
    createServer().on('connect', ({ url }, socket) => proxied.push(url) && socket.end('HTTP/1.1 403 Forbidden\r\n\r\n')),
  )
  const { store } = temporaryStore(t, { HTTPS_PROXY: proxy, HTTP_PROXY: proxy })
  for (const host of ['localhost', 'k3d-registry.localhost', '0.0.0.0']) t.has(await store.pull(`${host}:${port}/app`), { id }, host)
  const tlsPort = portOf(await serve(t, createTlsServer({ cert: pki.serverCertificate, key: pki.serverKey }, registry())))
  t.has(await store.pull(`registry.localhost:${tlsPort}/app`), { id }, 'with a self-signed certificate')
  for (const host of ['localhost.example.test', 'notlocalhost.test', 'host.docker.internal.test'])
    await t.rejects(store.pull(`${host}:${port}/app`), { message: /turns off pulls/ }, host)
  t.same(proxied, [])
})

t.test("Node's network flags are passed on, and no others", async (t) => {
  const options = '--require "/a b/--use-system-ca" --use-openssl-ca --inspect --dns-result-order ipv4first --openssl-config="/a b.cnf"'
  t.same(networkFlags(options, ['--import=x', '--tls-min-v1.1']), [
    '--use-openssl-ca',
    '--dns-result-order=ipv4first',
    '--openssl-config=/a b.cnf',
    '--tls-min-v1.1',
  ])
})
