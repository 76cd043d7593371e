/**
 * Pulls with generated registry configurations send the same requests as containerd, and get the same image. `ctr` is the reference for
 * hosts.toml, and containerd's CRI plugin for the mirrors of config.toml. TROUPE_SEED and TROUPE_RUNS select more configurations.
 */
import { execFile, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { stringify } from 'smol-toml'
import t from 'tap'
import { translateKindFile } from '../../../src/cli/kind/config/translate.js'
import { parseNodeMount } from '../../../src/cluster/config/node-mounts.js'
import { createPki } from '../../../src/cluster/threads/pki/drivers/pki.js'
import { nodeHosts } from '../../../src/kubernetes/images/drivers/node-hosts.js'
import { openImageStore } from '../../../src/kubernetes/images/drivers/store.js'
import { CriConnection } from '../../../src/kubernetes/node/runtime/drivers/cri/connection.js'
import { pullImage } from '../../../src/kubernetes/node/runtime/drivers/cri/images.js'
import { buildImage, buildIndex } from '../../support/image-builder.js'
import { enterOwnNetwork } from '../../support/own-network.js'
import { generateScenario, type Scenario, type Server } from './hosts-generator.js'

await enterOwnNetwork({ tools: ['containerd'] })
const timeout = 600_000
t.setTimeout(timeout)

const seed = process.env['TROUPE_SEED'] ?? '1'
const runs = Number(process.env['TROUPE_RUNS'] ?? 60)
const names = ['registry.test', 'server.test', 'a.test', 'b.test', 'c.test', 'behind.test']
const addressOf = (name: string) => `127.0.0.${names.indexOf(name) + 2}`
const account = { username: 'ann', password: 'letmein' }
const basic = `Basic ${btoa('ann:letmein')}`
const pki = createPki({ clusterName: 'registry', dnsNames: names, ipAddresses: [] })
const pems = { ca: pki.caCertificate, cert: pki.adminCertificate, key: pki.adminKey, pair: pki.adminCertificate + pki.adminKey }

const scratch = mkdtempSync(join(tmpdir(), 'troupe-hosts-'))
process.on('exit', () => rmSync(scratch, { recursive: true, force: true }))
const [pemDirectory, socket] = [join(scratch, 'pem'), join(scratch, 'containerd.sock')]
const env = { PATH: process.env['PATH'], HOME: scratch }

function write(path: string, content: string): void {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, content)
}

for (const [name, pem] of Object.entries({ 'ca.crt': pems.ca, 'client.cert': pems.cert, 'client.key': pems.key }))
  write(join(pemDirectory, name), pem)
write(join(scratch, 'hosts'), ['127.0.0.1 localhost', ...names.map((name) => `${addressOf(name)} ${name}`), ''].join('\n'))
execFileSync('mount', ['--bind', join(scratch, 'hosts'), '/etc/hosts'])

/** Starts containerd with this registry configuration, and resolves with a function that stops it. */
async function startContainerd(registry = {}) {
  const cri = { registry, containerd: { snapshotter: 'native' }, cni: { conf_dir: join(scratch, 'cni') }, disable_apparmor: true }
  const config = {
    version: 2,
    root: join(scratch, 'root'),
    state: join(scratch, 'state'),
    grpc: { address: socket },
    disabled_plugins: [
      'io.containerd.internal.v1.opt',
      ...['aufs', 'btrfs', 'devmapper', 'zfs'].map((name) => `io.containerd.snapshotter.v1.${name}`),
    ],
    plugins: { 'io.containerd.grpc.v1.cri': cri },
  }
  write(join(scratch, 'config.toml'), stringify(config))
  const daemon = spawn('containerd', ['--config', join(scratch, 'config.toml')], { env, stdio: ['ignore', 'ignore', 'pipe'] })
  const exited = once(daemon, 'close')
  let log = ''
  await new Promise((resolve, reject) => {
    daemon.stderr.on('data', (chunk) => {
      log += chunk
      if (log.includes('successfully booted') && log.includes('Start streaming server')) resolve(undefined)
    })
    exited.then(() => reject(new Error(`containerd exited: ${log}`)))
  })
  return () => daemon.kill() && exited
}

/**
 * Runs the scenario's servers during `pull`, and returns the pull's outcome and the requests that the servers saw. `resolvesWith` is the
 * method with which the client resolves an image's name: HEAD for containerd, and GET for Troupe.
 */
async function observe(scenario: Scenario, images, resolvesWith: string, pull: () => Promise<string>) {
  const seen = { resolvers: new Set<string>(), blobs: new Set<string>(), logins: new Set<string>(), contacted: new Set<string>() }
  const handler = (server: Server) => async (request, response) => {
    const { name, login, content, redirects } = server
    const { authorization } = request.headers
    const url = new URL(`${server.tls === 'none' ? 'http' : 'https'}://${request.headers.host}${request.url}`)
    const hasPassword = authorization === basic || new URLSearchParams(await text(request)).get('password') === account.password
    seen.contacted.add(name)
    if (hasPassword) seen.logins.add(name)
    if (url.pathname === '/token')
      return response.writeHead(login === 'token' && !hasPassword ? 401 : 200).end(JSON.stringify({ token: name, access_token: name }))

    const [, root, kind, reference] = /^(.*)\/team\/app\/(manifests|blobs)\/(.+)$/.exec(url.pathname) ?? []
    const client = request.socket.getPeerCertificate?.().subject?.CN
    const details = `${name}${root}${url.search} header=${request.headers['x-test']} client=${client}`
    if (kind === 'manifests' && reference === images.reference && request.method === resolvesWith) seen.resolvers.add(details)
    if (login !== 'none' && authorization !== (login === 'basic' ? basic : `Bearer ${name}`)) {
      const challenge = login === 'basic' ? 'Basic realm="test"' : `Bearer realm="${url.origin}/token",service="${name}"`
      return response.writeHead(401, { 'www-authenticate': challenge }).end()
    }
    const { root: top, blobs } = content === 'other' ? images.other : images.wanted
    const blob = reference === '1' ? top : [top, ...blobs].find(({ digest }) => digest === reference)
    if (content === 'forbidden') return response.writeHead(403).end()
    if (!blob || content === 'nothing' || (kind === 'blobs' && (content === 'manifests' || /manifest|index/.test(blob.mediaType))))
      return response.writeHead(404).end()
    if (kind === 'blobs') seen.blobs.add(`${blob.mediaType} from ${details}`)
    if (redirects) return response.writeHead(307, { location: `${behindOf(server)}/v2/team/app/${kind}/${blob.digest}` }).end()
    response
      .writeHead(200, { 'content-type': blob.mediaType, 'content-length': blob.size, 'docker-content-digest': blob.digest })
      .end(blob.bytes)
  }
  // A redirect keeps the scheme, because Troupe refuses one from HTTPS to HTTP.
  const behindOf = ({ tls, content }: Server) => `${tls === 'none' ? 'http' : 'https'}://behind.test:${behindPort(tls !== 'none', content)}`
  const behindPort = (isTls: boolean, content: string) => (isTls ? 443 : 80) + (content === 'other' ? 1 : 0)
  const behind = ['none', 'server'].flatMap((tls) =>
    ['all', 'other'].map((content) => ({
      name: 'behind.test',
      port: behindPort(tls !== 'none', content),
      tls,
      content,
      login: 'anonymous',
    })),
  )
  const listeners = await Promise.all(
    [...scenario.servers, ...behind]
      .filter(({ content }) => content !== 'down')
      .map(async (server: Server) => {
        const tls = { cert: pki.serverCertificate, key: pki.serverKey, ca: pki.caCertificate, requestCert: server.tls === 'mutual' }
        const listener = server.tls === 'none' ? createServer(handler(server)) : createTlsServer(tls, handler(server))
        await once(listener.listen(server.port, addressOf(server.name)), 'listening')
        return listener
      }),
  )
  const outcome = await pull().then(
    (digest) => ({ digest }),
    (error) => ({ error: error.message }),
  )
  for (const listener of listeners) listener.close().closeAllConnections()
  return {
    ...outcome,
    resolvers: [...seen.resolvers],
    blobs: [...seen.blobs].sort(),
    logins: [...seen.logins].sort(),
    contacted: seen.contacted,
  }
}

async function pullWithTroupe({ table, hasSecret }: Scenario, directory: string, image: string): Promise<string> {
  const extraMounts = [
    { hostPath: pemDirectory, containerPath: pemDirectory },
    { hostPath: join(directory, 'certs.d'), containerPath: '/etc/containerd/certs.d' },
  ]
  const file = {
    kind: 'Cluster',
    apiVersion: 'kind.x-k8s.io/v1alpha4',
    nodes: [{ extraMounts }],
    containerdConfigPatches: table ? [stringify({ plugins: { 'io.containerd.grpc.v1.cri': { registry: table } } })] : [],
  }
  const { options } = translateKindFile('kind.yaml', JSON.stringify(file), {})
  const hostsOf = nodeHosts(options.containerdRegistry, { mounts: options.nodeMounts.map(parseNodeMount) })
  const store = openImageStore({ dir: join(directory, 'store'), env: { HOME: directory } }, { hostsOf })
  try {
    return (await store.pull(image, { credentials: hasSecret ? [account] : [] })).repoDigests[0].split('@')[1]
  } finally {
    await store.close()
  }
}

async function pullWithCtr({ hasSecret }: Scenario, directory: string, image: string): Promise<string> {
  const ctr = async (...args: string[]) => (await promisify(execFile)('ctr', ['--address', socket, ...args], { env })).stdout
  const user = hasSecret ? ['--user', `${account.username}:${account.password}`] : []
  await ctr('content', 'fetch', '--hosts-dir', join(directory, 'certs.d'), ...user, image)
  return /\s(sha256:\w+)/.exec(await ctr('images', 'list', `name==${image}`))[1]
}

async function pullWithCri({ table, hasSecret }: Scenario, directory: string, image: string): Promise<string> {
  const stop = await startContainerd(table)
  const cri = new CriConnection({ socket, node: 'node', directory })
  try {
    // The CRI plugin refuses calls for a moment after it has logged its start.
    const { id } = await cri.persist(() => pullImage(cri, image, { policy: 'Always', credentials: hasSecret ? [account] : [] }))
    return id.split('@')[1]
  } finally {
    cri.close()
    await stop()
  }
}

async function compare(t, format: 'hosts' | 'mirrors', count: number, pullWithContainerd: typeof pullWithCtr): Promise<void> {
  let pulled = 0
  for (let index = 0; index < count; index++) {
    const id = `${seed}-${format}-${index}`
    const [scenario, directory] = [generateScenario(id, format, pemDirectory), join(scratch, id)]
    mkdirSync(join(directory, 'certs.d'), { recursive: true })
    for (const [path, content] of Object.entries(scenario.files)) write(join(directory, 'certs.d', path), pems[content] ?? content)
    // containerd keeps what it has downloaded, so no two scenarios share content.
    const built = await Promise.all(['wanted', 'other'].map((name) => buildImage([[{ name, content: id }]])))
    const [wanted, other] = built.map((image) => (scenario.isIndex ? buildIndex([image]) : image))
    const images = { wanted, other, reference: scenario.byDigest ? wanted.root.digest : '1' }
    const image = `${scenario.registry}/team/app${scenario.byDigest ? '@' : ':'}${images.reference}`

    const theirs = await observe(scenario, images, 'HEAD', () => pullWithContainerd(scenario, directory, image))
    const ours = await observe(scenario, images, 'GET', () => pullWithTroupe(scenario, directory, image))
    if (theirs.digest) pulled++
    // A client may give up on a failed pull before or after it requests the other blobs.
    const facts = ({ digest, resolvers, blobs, logins }) => ({ digest, resolvers, blobs: digest && blobs, logins })
    // containerd gives the registry's credentials to every server that wants a login.
    const expected = { ...facts(theirs), logins: theirs.logins.filter((name) => scenario.trusted.includes(name)), unusedButContacted: [] }
    const unusedButContacted = scenario.unused.filter((name) => ours.contacted.has(name))
    t.strictSame({ ...facts(ours), unusedButContacted }, expected, id, { scenario, ours: ours.error, theirs: theirs.error })
  }
  t.ok(pulled > count / 3 && pulled < count, `containerd pulled ${pulled} of ${count} images`)
}

t.test('pulls with a generated hosts.toml match those of ctr', { timeout }, async (t) => {
  t.teardown(await startContainerd())
  await compare(t, 'hosts', runs, pullWithCtr)
})

t.test('pulls with generated mirrors in config.toml match those of the CRI plugin', { timeout }, (t) =>
  compare(t, 'mirrors', Math.ceil(runs / 3), pullWithCri),
)

// This test needs fixed ports and addresses, so it is in this file, which has its own network namespace.
t.test('an insecure registry may have the default port in its name, and dial_timeout limits a connection attempt', async (t) => {
  const wanted = await buildImage([[{ name: 'a' }]])
  const images = { wanted, reference: '1' }
  const pull = (name: string, tls: string, settings: object, hostsOf?) => {
    const store = openImageStore({ dir: mkdtempSync(join(scratch, 'store-')), env: { HOME: scratch, ...settings } }, { hostsOf })
    const servers = [{ name: 'registry.test', port: 443, tls, content: 'all', login: 'none' }]
    return observe({ servers }, images, 'GET', () => store.pull(`${name}/team/app:1`).finally(() => store.close()))
  }
  const insecure = { TROUPE_INSECURE_REGISTRIES: 'registry.test:443' }
  for (const tls of ['server', 'none']) {
    t.equal((await pull('registry.test:443', tls, insecure)).error, undefined, tls)
    t.match((await pull('registry.test:443', tls, {})).error, /untrusted certificate|does not speak TLS/)
  }

  // 192.0.2.2 has a neighbour entry but no host, so a connection to it gets no reply.
  const link = ['link add silent up type veth peer name peer', 'link set peer up', 'address add 192.0.2.1/24 dev silent']
  execFileSync('ip', ['-batch', '-'], { input: [...link, 'neighbour add 192.0.2.2 lladdr 02:00:00:00:00:02 dev silent', ''].join('\n') })
  write(join(scratch, 'dial/etc/docker/certs.d/registry.test/hosts.toml'), '[host."http://192.0.2.2"]\ndial_timeout = "50ms"')
  const { error } = await pull('registry.test', 'server', {}, nodeHosts({}, { roots: () => [join(scratch, 'dial')] }))
  t.match(error, /mirror: no connection to 192.0.2.2: its dial_timeout of 50 ms has passed; registry.test has an untrusted/)
})
