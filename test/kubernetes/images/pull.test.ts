import { createPrivateKey, randomBytes, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import { connect } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { text } from 'node:stream/consumers'
import { SignJWT } from 'jose'
import t from 'tap'
import { createPki } from '../../../src/cluster/threads/pki/drivers/pki.js'
import { buildImage, buildIndex } from '../../support/image-builder.js'
import { filesIn, forward, serve, temporaryStore } from '../../support/image-store.js'
import { missingRegistry, registryAccount, startRegistry } from '../../support/registry.js'
import { startTroupe, troupe } from '../../support/troupe.js'

const content = randomBytes(300_000)
const image = await buildImage([[{ name: 'data', content }]])
const [layer, { digest: id }] = image.blobs
const isLayer = ({ url }) => url.includes(layer.digest)
const pki = createPki({ clusterName: 'registry', dnsNames: ['registry.test'], ipAddresses: [] })

async function registryWithImage(t, options = {}) {
  const registry = await startRegistry(options)
  t.teardown(registry.stop)
  await registry.push('team/app:latest', image)
  return registry
}

t.test('an open registry', { skip: missingRegistry }, async (t) => {
  const registry = await registryWithImage(t)
  /** The registry behind `intercept`, which returns a truthy value for the requests that it handles. */
  const front = (t, intercept) => serve(t, (request, response) => intercept(request, response) || forward(registry.url, request, response))

  await t.test('pull policies, moved tags, digests and indexes', async (t) => {
    const { store } = temporaryStore(t)
    const name = `${registry.host}/moving`
    const foreign = await buildImage([[{ name: 'foreign' }]], { architecture: 'mips' })
    const index = buildIndex([foreign, image])
    await registry.push('moving:latest', index)
    t.has(await store.pull(name), { id, repoDigests: [`${name}@${index.root.digest}`], imported: false })
    await registry.push('moving:latest', await buildImage([[{ name: 'newer' }]]))
    t.equal((await store.pull(name, { policy: 'IfNotPresent' })).id, id)
    t.not((await store.pull(name)).id, id)
    t.equal((await store.pull(`${name}:latest@${image.root.digest}`)).id, id)
    for (const wrong of [foreign, buildIndex([foreign])]) {
      await registry.push('moving:foreign', wrong)
      await t.rejects(store.pull(`${name}:foreign`), { code: 'UnsupportedPlatform', message: /built for linux\/mips/ })
    }
    await t.rejects(store.pull(`${name}:absent`), { code: 'ImageNotFound', message: /manifest unknown/ })
  })

  await t.test('concurrent pulls download once, and a repeated pull is one HEAD request', async (t) => {
    const { store } = temporaryStore(t)
    const requests = []
    const name = `${await front(t, (request) => void requests.push(request))}/team/app`
    await Promise.all(Array.from({ length: 20 }, () => store.pull(name, { unpack: true })))
    t.equal(requests.splice(0).length, 3, 'manifest, configuration and layer')
    await store.pull(name)
    t.same(
      requests.map(({ method }) => method),
      ['HEAD'],
    )
  })

  await t.test('mirrors are tried in order, and only a named one falls back', async (t) => {
    const seen = []
    const empty = await serve(t, (request, response) => seen.push(request.url) && response.writeHead(404).end())
    const proxy = await serve(
      t,
      createServer().on('connect', (request, socket) => seen.push(request.url) && socket.destroy()),
    )
    const pull = (mirrors, name) => temporaryStore(t, { TROUPE_REGISTRY_MIRRORS: mirrors, HTTPS_PROXY: proxy }).store.pull(name)
    await t.rejects(pull(`*=http://${empty}`, 'registry.test/app'), { code: 'ImageNotFound' })
    await t.rejects(pull('*=off', 'registry.test/app'), { message: /turns off pulls/ })
    t.same(seen, ['/v2/app/manifests/latest?ns=registry.test'])
    t.has(await pull(`*=http://${empty},*=${registry.url}/team`, 'registry.test/app'), { id, repoTags: ['registry.test/app:latest'] })
    t.has(await pull(`${registry.host}=http://${empty}`, `${registry.host}/team/app`), { id })
  })

  await t.test('proxies, and certificate checks through them', async (t) => {
    const tls = await serve(
      t,
      createTlsServer({ cert: pki.serverCertificate, key: pki.serverKey }, (...both) => forward(registry.url, ...both)),
    )
    const tunnels = new Set()
    const server = createServer((...both) => forward(registry.url, ...both)).on('connect', ({ url, headers }, socket) => {
      tunnels.add(`${url} ${headers['proxy-authorization']}`)
      socket.write('HTTP/1.1 200 OK\r\n\r\n')
      pipeline(socket, connect(Number(tls.split(':')[1]), '127.0.0.1'), socket, () => {})
    })
    const proxy = `http://u:p@${await serve(t, server)}`
    const proxied = { HTTPS_PROXY: proxy, HTTP_PROXY: proxy, NO_PROXY: 'none.test', TROUPE_REGISTRY_MIRRORS: '' }
    const name = 'registry.test/team/app'
    const { store, home, env } = temporaryStore(t, proxied)
    await t.rejects(store.pull(name), { code: 'RegistryUnavailable', message: /untrusted certificate.*NODE_EXTRA_CA_CERTS/ })
    writeFileSync(join(home, 'ca.crt'), pki.caCertificate)
    t.has(await troupe(['image', 'pull', '-q', name], { ...env, NODE_EXTRA_CA_CERTS: join(home, 'ca.crt') }), { code: 0, stderr: '' })
    for (const more of [{ TROUPE_INSECURE_REGISTRIES: 'registry.test' }, { TROUPE_REGISTRY_MIRRORS: '*=http://mirror.test' }])
      t.has(await temporaryStore(t, { ...proxied, ...more }).store.pull(name), { id })
    t.same([...tunnels], [`registry.test:443 Basic ${btoa('u:p')}`])
  })

  await t.test('a download is retried, and resumes where it broke', async (t) => {
    const { store } = temporaryStore(t)
    const ranges = []
    let cut = () => {}
    const host = await front(t, (request, response) => {
      const attempt = isLayer(request) && ranges.push(request.headers.range)
      if (attempt === 1) return response.writeHead(429).end()
      if (attempt !== 2) return false
      response.write(layer.bytes.subarray(0, 1000))
      cut = () => response.destroy()
      return true
    })
    await store.pull(`${host}/team/app`, { onProgress: () => cut() })
    t.same(ranges, [undefined, undefined, 'bytes=1000-'])
    t.ok(readFileSync(join((await store.acquire(id)).rootfs, 'data')).equals(content))
  })

  await t.test('a Retry-After that is too long to wait for ends the pull, in each of its forms', async (t) => {
    const { store } = temporaryStore(t)
    const date = 'Sun, 06 Nov 1994 08:00:00 GMT'
    const refuseOnce = async (value: string) => {
      let requests = 0
      const host = await front(
        t,
        (request, response) =>
          request.url.includes('/manifests/') && requests++ === 0 && response.writeHead(429, { date, 'retry-after': value }).end(),
      )
      return store.pull(`${host}/team/app`)
    }
    for (const value of ['600', 'Sun, 06 Nov 1994 08:10:00 GMT', 'Sunday, 06-Nov-94 08:10:00 GMT', 'Sun Nov  6 08:10:00 1994'])
      await t.rejects(refuseOnce(value), { message: /429.*retry after 600 s/ }, value)
    for (const value of ['Sun, 06 Nov 1994 07:00:00 GMT', 'in 2099']) t.has(await refuseOnce(value), { id }, value)
  })

  await t.test('bad responses are refused with their cause, and leave nothing behind', async (t) => {
    const { store } = temporaryStore(t)
    for (const [path, body, code, message] of [
      [layer.digest, randomBytes(layer.size), 'InvalidImage', /layer has the wrong digest/],
      [layer.digest, layer.bytes.subarray(1), 'InvalidImage', /is truncated: got \d+ of \d+ bytes/],
      [layer.digest, Buffer.alloc(layer.size + 1), 'InvalidImage', /larger than the \d+ bytes that its manifest declares/],
      [id, '{}', 'InvalidImage', /configuration has the wrong digest/],
      ['latest', '<html>', 'InvalidImage', /not valid JSON/],
      ['latest', String(image.root.bytes).replace(layer.digest, 'sha256:../x'), 'InvalidImage', /invalid digest/],
      ['latest', String(image.root.bytes).replace(`"size":${layer.size}`, '"size":1e12'), 'ImageTooLarge', /image is larger/],
      ['latest', Buffer.alloc(5 << 20), 'ImageTooLarge', /manifest is larger/],
    ]) {
      const host = await front(t, ({ url }, response) => url.endsWith(path) && response.end(body))
      await t.rejects(store.pull(`${host}/team/app`), { code, message })
    }
    const swapped = await serve(t, (_, response) => response.end(image.root.bytes))
    await t.rejects(store.pull(`${swapped}/app@${id}`), { message: /manifest has the wrong digest/ })
    const looping = await serve(t, ({ url }, response) => response.writeHead(307, { location: url }).end())
    await t.rejects(store.pull(`${looping}/app`), { message: /redirected more than 10 times/ })
    t.same(filesIn(store, 'blobs', 'tmp'), [])
    await registry.push('short:latest', await buildImage([[{ name: 'data', content }]], { compress: (tar) => tar.subarray(0, 99_999) }))
    await t.rejects(store.pull(`${registry.host}/short`, { unpack: true }), { code: 'InvalidImage', message: /truncated/ })
    t.same([await store.list(), filesIn(store, 'rootfs', 'tmp')], [[], []])
  })

  await t.test('the store works after an aborted pull and after kill -9', async (t) => {
    const { store, env } = temporaryStore(t)
    const events = new EventTarget()
    let stalls = true
    const stall = (response) => response.write(layer.bytes.subarray(0, 1000), () => events.dispatchEvent(new Event('stalled'))) || true
    const name = `${await front(t, (request, response) => stalls && isLayer(request) && stall(response))}/team/app`
    const controller = new AbortController()
    await t.rejects(store.pull(name, { signal: controller.signal, onProgress: () => controller.abort() }), { name: 'AbortError' })
    t.same(filesIn(store, 'tmp'), [])

    const puller = startTroupe(['image', 'pull', name], env)
    await once(events, 'stalled')
    while (filesIn(store, 'tmp').length === 0) await store.prune()
    await store.prune({ all: true })
    t.equal(filesIn(store, 'tmp').length, 1, 'prune spares a running download')
    puller.child.kill('SIGKILL')
    await puller.exited
    stalls = false
    t.same(await store.list(), [])
    t.match(await troupe(['image', 'pull', name], env), { code: 0, stderr: /Downloaded +\w{12} 0.3 MB/ })
    t.same(filesIn(store, 'tmp'), [])
    t.ok(readFileSync(join((await store.acquire(name)).rootfs, 'data')).equals(content))
  })

  await t.test('aborting one of two concurrent pulls leaves the other running', async (t) => {
    const { store } = temporaryStore(t)
    const controller = new AbortController()
    const name = `${registry.host}/team/app`
    const pulls = [store.pull(name, { signal: controller.signal, onProgress: () => controller.abort() }), store.pull(name)]
    t.has(await Promise.allSettled(pulls), [{ status: 'rejected' }, { value: { id } }])
  })
})

t.test('basic authentication', { skip: missingRegistry }, async (t) => {
  const registry = await registryWithImage(t, { basicAuth: true })
  const { store, home } = temporaryStore(t)
  const name = `${registry.host}/team/app`
  const { username, password } = registryAccount
  const wrong = { username, password: 'wrong' }
  await t.rejects(store.pull(name), { code: 'RegistryUnauthorized', message: /needs credentials/ })
  t.has(await store.pull(name, { credentials: [wrong, registryAccount] }), { id })
  await t.rejects(store.pull(name, { credentials: [wrong] }), { code: 'RegistryUnauthorized', message: /credentials were rejected.*401/ })

  const configure = (config) => writeFileSync(join(home, 'config.json'), JSON.stringify(config))
  configure({ auths: { [registry.host]: { auth: btoa(`${username}:${password}`) } } })
  t.has(await store.pull(name), { id }, 'config.json')
  configure({ credsStore: 'test' })
  await t.rejects(store.pull(name), { message: /credential helper.*docker-credential-test/ })
  const helper = `#!/bin/sh\n[ "$1 $(cat)" = "get ${registry.host}" ] && echo '${JSON.stringify({ Username: username, Secret: password })}'`
  writeFileSync(join(home, 'docker-credential-test'), helper, { mode: 0o755 })
  t.has(await store.pull(name), { id }, 'a credential helper')

  const shown = []
  const cdn = await serve(t, ({ headers }, response) => shown.push(headers.authorization) && response.end(layer.bytes))
  const host = await serve(t, (request, response) =>
    isLayer(request) ? response.writeHead(307, { location: `http://${cdn}/blob` }).end() : forward(registry.url, request, response),
  )
  await temporaryStore(t).store.pull(`${host}/team/app`, { credentials: [registryAccount] })
  t.same(shown, [undefined], 'credentials do not follow a redirect to another host')
  const mirrored = temporaryStore(t, registry.env).store.pull('registry.test/team/app', { credentials: [registryAccount] })
  await t.rejects(mirrored, { code: 'RegistryUnauthorized' }, 'nor go to a mirror')
})

t.test('token authentication', { skip: missingRegistry }, async (t) => {
  const tokenFor = (service, scope) => {
    const [type, name, actions] = scope.split(':')
    return new SignJWT({ iss: 'issuer', aud: service, access: [{ type, name, actions: actions.split(',') }] })
      .setProtectedHeader({ alg: 'ES256', x5c: [new X509Certificate(pki.adminCertificate).raw.toString('base64')] })
      .setExpirationTime('1h')
      .sign(createPrivateKey(pki.adminKey))
  }
  let isPublic = false
  const realm = await serve(t, async (request, response) => {
    const query = new URLSearchParams((await text(request)) || request.url.split('?')[1])
    const allowed = isPublic || request.headers.authorization === `Basic ${btoa('u:p')}` || query.get('refresh_token') === 'refresh'
    const token = await tokenFor(query.get('service'), query.get('scope'))
    response
      .writeHead(allowed ? 200 : 401)
      .end(allowed ? JSON.stringify(request.method === 'POST' ? { access_token: token } : { token }) : '')
  })
  const { store, home } = temporaryStore(t)
  const rootcertbundle = join(home, 'ca.crt')
  writeFileSync(rootcertbundle, pki.caCertificate)
  const registryToken = await tokenFor('test', 'repository:team/app:pull,push')
  const config = { token: { realm: `http://${realm}/token`, service: 'test', issuer: 'issuer', rootcertbundle } }
  const registry = await registryWithImage(t, { auth: { config, authorization: `Bearer ${registryToken}` } })
  const name = `${registry.host}/team/app`
  for (const credential of [{ username: 'u', password: 'p' }, { identityToken: 'refresh' }, { registryToken }])
    t.has(await store.pull(name, { credentials: [credential] }), { id }, Object.keys(credential)[0])
  await t.rejects(store.pull(name, { credentials: [{ username: 'u', password: 'x' }] }), { code: 'RegistryUnauthorized' })
  isPublic = true
  t.has(await store.pull(name), { id }, 'anonymous')
  const redirector = await serve(t, ({ url }, response) => response.writeHead(307, { location: registry.url + url }).end())
  t.has(await temporaryStore(t).store.pull(`${redirector}/team/app`), { id }, 'anonymous, after a redirect to another registry')
})
