/**
 * Troupe's handling of containerd's hosts.toml, where it adds to or differs from containerd's. containerd-hosts.test.ts compares the rest
 * with containerd.
 */
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer as createTlsServer } from 'node:https'
import { dirname, join } from 'node:path'
import t from 'tap'
import { translateKindFile } from '../../../src/cli/kind/config/translate.js'
import { resolveOptions } from '../../../src/cluster/config/options.js'
import { createPki } from '../../../src/cluster/threads/pki/drivers/pki.js'
import { isListedInsecure } from '../../../src/kubernetes/images/drivers/connections.js'
import { endpointsFor } from '../../../src/kubernetes/images/drivers/endpoints.js'
import { configuredAddresses, locationsOf, nodeHosts } from '../../../src/kubernetes/images/drivers/node-hosts.js'
import { readSettings } from '../../../src/kubernetes/images/drivers/settings.js'
import { openImageStore } from '../../../src/kubernetes/images/drivers/store.js'
import { buildImage } from '../../support/image-builder.js'
import { serve, temporaryStore } from '../../support/image-store.js'

const certs = '/etc/containerd/certs.d'
const table = 'plugins."io.containerd.grpc.v1.cri".registry'
const [image, other] = await Promise.all([buildImage([[{ name: 'a' }]]), buildImage([[{ name: 'b' }]])])
const id = image.blobs[1].digest
const credentials = [{ username: 'ann', password: 'letmein' }]
const basic = `Basic ${btoa('ann:letmein')}`

/** Serves an image under every name, and adds each request to `seen`. */
const registry =
  (seen = [], { root, blobs } = image) =>
  ({ url, headers }, response) => {
    seen.push({ url, ...headers })
    const blob = url.includes('/manifests/') ? root : blobs.find(({ digest }) => url.includes(digest))
    response.writeHead(blob ? 200 : 404).end(blob?.bytes)
  }

const withLogin =
  (handler, logins = []) =>
  (request, response) => {
    logins.push(request.headers.authorization)
    return request.headers.authorization === basic
      ? handler(request, response)
      : response.writeHead(401, { 'www-authenticate': 'Basic' }).end()
  }

/** Opens an image store for a node that has no registry files yet. `write` adds a file below the node's certs.d. */
function onNode(t, config = {}, variables = {}) {
  const { home, env } = temporaryStore(t, variables)
  const hostsOf = nodeHosts(config, { roots: () => [join(home, 'idle'), join(home, 'root')] })
  const store = openImageStore({ env }, { hostsOf })
  const write = (path: string, text: string) => {
    mkdirSync(dirname(join(home, 'root', certs, path)), { recursive: true })
    writeFileSync(join(home, 'root', certs, path), text)
  }
  const pull = (name = 'registry.test/app') => store.pull(name, { credentials })
  const urls = (name: string) => endpointsFor(name, { ...readSettings({ env }), hostsOf }).map(({ url }) => url.href)
  return { write, pull, urls, store }
}

const translate = (fields: object) =>
  translateKindFile('kind.yaml', JSON.stringify({ kind: 'Cluster', apiVersion: 'kind.x-k8s.io/v1alpha4', ...fields }), {})

t.test("a node's files do not lead a pull to this machine's keys", async (t) => {
  const dir = t.testdir({ 'user.pem': '-----BEGIN CERTIFICATE-----\n-----BEGIN PRIVATE KEY-----' })
  const { write, pull } = onNode(t)
  write('registry.test/hosts.toml', `[host."https://127.0.0.1:1"]\nclient = "${dir}/user.pem"`)
  await t.rejects(pull(), { message: `no node has the file ${dir}/user.pem` })
  mkdirSync(`${dir}/root`)
  symlinkSync(`${dir}/user.pem`, `${dir}/root/link`)
  t.strictSame(locationsOf('/link', { roots: () => [`${dir}/root`] }), [])
})

t.test('hosts.toml is read at each pull, and a mirror without "resolve" serves only content', async (t) => {
  const { write, pull } = onNode(t)
  await t.rejects(pull(), { message: /turns off pulls/ })
  const [atMirror, atServer] = [[], []]
  const mirror = await serve(t, registry(atMirror, { root: other.root, blobs: [image.blobs[0], ...other.blobs] }))
  const entry = `[host."http://${mirror}/hub"]\ncapabilities = ["pull"]`
  write('registry.test/hosts.toml', entry)
  await t.rejects(pull(), { message: /no host of registry.test has the capabilities pull and resolve/ })
  write('registry.test_5000_/hosts.toml', `server = "http://${await serve(t, registry(atServer))}"\n${entry}`)
  t.equal((await pull('registry.test:5000/app')).id, id)
  const paths = (seen) => seen.map(({ url }) => url.split('?')[0])
  t.strictSame(paths(atMirror), [`/hub/v2/app/blobs/${id}`, `/hub/v2/app/blobs/${image.blobs[0].digest}`])
  t.strictSame(paths(atServer), ['/v2/app/manifests/latest', `/v2/app/blobs/${id}`])
})

t.test("a registry's credentials go only to it or to the server in its own hosts.toml, never to a mirror", async (t) => {
  const logins = []
  const [mirror, server] = [await serve(t, withLogin(registry(), logins)), await serve(t, withLogin(registry()))]
  const { write, pull } = onNode(t)
  write('registry.test/hosts.toml', `server = "http://${server}"\n[host."http://${mirror}"]`)
  t.equal((await pull()).id, id)
  write('_default/hosts.toml', `server = "http://${mirror}"`)
  await t.rejects(pull('other.test/app'), { code: 'RegistryUnauthorized', message: /a mirror does not get imagePullSecrets/ })
  t.strictSame([...new Set(logins)], [undefined])

  const ownMirror = { TROUPE_REGISTRY_MIRRORS: `${server}=http://${server},${server}=off` }
  t.equal((await onNode(t, {}, ownMirror).pull(`${server}/app`)).id, id, 'a registry that is listed as its own mirror')
})

t.test("the machine's login for a registry does not go to the server that a node's file names", async (t) => {
  const logins = []
  const server = await serve(t, withLogin(registry(), logins))
  const savedFor = (host) => ({
    DOCKER_CONFIG: t.testdir({ 'config.json': JSON.stringify({ auths: { [host]: { auth: basic.slice(6) } } }) }),
  })
  const pullWith = (host) => {
    const { write, store } = onNode(t, {}, savedFor(host))
    write('registry.test/hosts.toml', `server = "http://${server}"`)
    return store.pull('registry.test/app')
  }
  await t.rejects(pullWith('registry.test'), { code: 'RegistryUnauthorized' })
  t.strictSame([...new Set(logins)], [undefined])
  t.equal((await pullWith(server)).id, id, "the server's own login works")
})

t.test('the sim runtime accepts a configPath, but refuses mirrors', async (t) => {
  t.equal(resolveOptions({ runtime: 'sim', containerdRegistry: { configPath: [certs] } }).runtime, 'sim')
  const mirrors = [{ registry: 'a.test', endpoints: ['b.test'] }]
  t.throws(() => resolveOptions({ runtime: 'sim', containerdRegistry: { mirrors } }), /containerdRegistry/)
})

t.test('each host of a chain of redirects gets its own token, and no password', async (t) => {
  const tokenRequests = []
  const guarded = (name: string, handler) =>
    serve(t, (request, response) => {
      const { url, headers } = request
      if (url.startsWith('/token'))
        return tokenRequests.push(`${name} ${headers.authorization}`) && response.end(JSON.stringify({ token: name }))
      if (headers.authorization === `Bearer ${name}`) return handler(request, response)
      response.writeHead(401, { 'www-authenticate': `Bearer realm="http://${headers.host}/token"` }).end()
    })
  const to = (host: string) => (request, response) => response.writeHead(307, { location: `http://${host}${request.url}` }).end()
  const gateway = await guarded('first', to(await guarded('second', to(await guarded('third', registry())))))
  t.equal((await onNode(t).pull(`${gateway}/app`)).id, id)
  t.strictSame([...new Set(tokenRequests)], [`first ${basic}`, 'second undefined', 'third undefined'])
  const closed = await serve(t, withLogin(registry()))
  await t.rejects(onNode(t).pull(`${await guarded('first', to(closed))}/app`), { message: `${closed} responded 401` })

  const [atGateway, atTarget] = [[], []]
  const target = to(await serve(t, registry(atTarget)))
  const front = await serve(t, (request, response) => atGateway.push(request.headers) && target(request, response))
  const { write, pull } = onNode(t)
  write('registry.test/hosts.toml', `[host."http://${front}".header]\nAuthorization = "Basic fixed"\nX-Team = ["a", "b"]`)
  await pull()
  const shown = (seen) => [...new Set(seen.map((headers) => `${headers.authorization} ${headers['x-team']}`))]
  t.strictSame([shown(atGateway), shown(atTarget)], [['Basic fixed a, b'], ['undefined a, b']])
})

t.test('the TLS settings of a host entry apply only to that entry, also on loopback', async (t) => {
  const pki = createPki({ clusterName: 'registry', dnsNames: [], ipAddresses: ['127.0.0.1'] })
  const secure = await serve(t, createTlsServer({ cert: pki.serverCertificate, key: pki.serverKey }, registry()))
  const plain = await serve(t, registry())
  const { write, pull } = onNode(t)
  const pullWith = (text: string) => {
    write('registry.test/hosts.toml', text)
    return pull()
  }
  write('other.test/hosts.toml', `[host."https://${secure}"]\nskip_verify = true`)
  t.equal((await pull('other.test/app')).id, id)
  await t.rejects(pullWith(`[host."https://${secure}"]`), { message: /untrusted certificate.*its host entry/ })
  await t.rejects(pullWith(`[host."https://${plain}"]\nskip_verify = true`), { message: /does not speak TLS/ })
  await t.rejects(pullWith(`[host."${secure}"]\nca = "ca.pem"`), { message: `no node has the file ${certs}/registry.test/ca.pem` })
  write('registry.test/ca.pem', pki.caCertificate)
  t.equal((await pull()).id, id)
  for (const host of [secure, plain]) t.equal((await pullWith(`[host."http://${host}"]\nskip_verify = true`)).id, id, 'HTTPS, then HTTP')
})

t.test('an insecure registry can have the default port in its name', async (t) => {
  const settings = readSettings({ env: { TROUPE_INSECURE_REGISTRIES: 'A.test:443,b.test,c.test:80' } })
  const urls = [
    'https://a.test:443',
    'http://a.test:443',
    'https://b.test',
    'http://c.test',
    'http://a.test',
    'https://c.test',
    'https://b.test:1',
  ]
  t.strictSame(
    urls.filter((url) => isListedInsecure(new URL(url), settings)),
    urls.slice(0, 4),
  )
})

t.test('host entries and mirrors are tried before the registry itself', async (t) => {
  const mirrors = [
    { registry: '*', endpoints: ['any.test'] },
    { registry: 'docker.io', endpoints: ['https://hub.test/v2/proxy', 'localhost:1'] },
    { registry: 'localhost:5001', endpoints: ['http://kind-registry:5000'] },
  ]
  const { write, urls } = onNode(t, { mirrors }, { TROUPE_REGISTRY_MIRRORS: 'docker.io=https://own.test/team,off.test=off' })
  const hub = ['https://hub.test/v2/proxy', 'http://localhost:1/v2', 'https://own.test/v2/team', 'https://registry-1.docker.io/v2']
  t.strictSame(urls('docker.io'), hub)
  t.strictSame(urls('quay.test'), ['https://any.test/v2', 'https://quay.test/v2'])
  t.strictSame(urls('off.test'), ['https://any.test/v2'])
  t.strictSame(urls('localhost:5001'), ['http://kind-registry:5000/v2', 'https://localhost:5001/v2'])
  for (const name of ['localhost:5002', 'remote.test']) write(`${name}/hosts.toml`, 'server = "http://kind-registry:5000"')
  t.strictSame(urls('localhost:5002'), ['http://kind-registry:5000/v2', 'https://localhost:5002/v2'])
  t.strictSame(urls('remote.test'), ['http://kind-registry:5000/v2'])
  write('localhost:5002/hosts.toml', 'server = "http://localhost:5003"')
  t.strictSame(urls('localhost:5002'), ['http://localhost:5003/v2'])
})

t.test('an invalid hosts.toml fails the start or the pull with its field, and shows no password', async (t) => {
  const { write, pull } = onNode(t)
  const mounted = t.testdir({ 'registry.test': {} })
  for (const [text, problem] of [
    ['server = "hunter2', /line 1/],
    ['[host."a.test"]\nskip_verfy = true', /host."a.test".skip_verfy: containerd has no such field/],
    ['[host."a.test"]\ncapabilities = ["pul"]', /capabilities.0: it must be pull, resolve/],
    ['[host."https://u:hunter2@a.test"]', /host."https:\/\/\*\*\*@a.test": it must be a URL/],
    ['server = "ftp://a.test"', /server: it must be a URL/],
    ['header = { x = "hunter2\\n" }', /header.x: it must be ASCII/],
    ['header = { Host = "a" }', /header.Host: this header cannot be set/],
    ['dial_timeout = "5"', /dial_timeout: it must be a duration/],
    ['client = ["a.pem", "b.pem"]', /client: only one client certificate/],
    ['ca = "hosts.toml"', /hosts.toml has no certificate in PEM/],
    ['host = { "a.test" = 1 }', /host."a.test": it must be an object/],
  ]) {
    write('registry.test/hosts.toml', text)
    writeFileSync(join(mounted, 'registry.test/hosts.toml'), text)
    const start = async () => translate({ nodes: [{ extraMounts: [{ hostPath: mounted, containerPath: certs }] }] })
    for (const error of await Promise.all([pull, start].map((run) => run().catch((error) => error)))) {
      t.match(error.message, new RegExp(`${certs}/registry.test/hosts.toml on the nodes: .*${problem.source}`), text)
      t.notMatch(error.message, 'hunter2')
    }
  }
})

t.test("kind's containerdConfigPatches become mirrors, and an unusable patch gives a warning or an error", async (t) => {
  const mirror = (name: string, url = 'http://m.test') => `[${table}.mirrors."${name}"]\nendpoint = ["${url}"]`
  const patched = (...containerdConfigPatches: string[]) => translate({ containerdConfigPatches })
  const { options, warnings } = patched(`version = 2\n${mirror('a')}`, `version = 3\n${mirror('b')}\n[debug]\nlevel = "debug"`, mirror('c'))
  t.strictSame(
    options.containerdRegistry.mirrors.map(({ registry }) => registry),
    ['a', 'c'],
  )
  t.match(warnings.join('\n'), /^containerdConfigPatches\[1\]: it is skipped, as in kind, because its version is 3.*$/)
  t.throws(() => patched('version = "2"'), { message: /\[0\].version: it must be a whole number/ })
  t.throws(() => patched(mirror('a', 'http://u:p@m.test')), { message: /endpoint\[0\]: it must be a URL/ })
  t.throws(() => patched(`[${table}.configs.a.tls]\ncert_file = "/a"`), { message: /both cert_file and key_file/ })
  t.match(patched(mirror('a', 'https://m.test/hub')).warnings.join(), /replaces \/v2/)
  const newer = mirror('b').replace('grpc.v1.cri', 'cri.v1.images')
  t.equal(patched(newer).options.containerdRegistry.mirrors[0].registry, 'b')
  t.match(patched(mirror('a'), newer).warnings.join(), /cri.v1.images.*no effect/)
  t.strictSame(patched(`[${table}]\nconfig_path = "${certs}"`).warnings, [])

  t.throws(() => resolveOptions({ runtime: 'sim', containerdRegistry: options.containerdRegistry }), { message: /oci runtime/ })
  const folder = t.testdir({ 'hosts.toml': '[host."http://localhost:7"]' })
  t.strictSame(
    configuredAddresses(options.containerdRegistry, { mounts: [{ hostPath: folder, nodePath: `${certs}/localhost_8_` }] }).sort(),
    [...['a', 'c', 'http://localhost:7', 'http://m.test', 'http://m.test', 'localhost:8']],
  )
})
