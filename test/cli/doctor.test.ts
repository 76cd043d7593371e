/** The checks of `troupe doctor` that need no container tools. Every registry and proxy is a mock on loopback. */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join, resolve } from 'node:path'
import { rootCertificates } from 'node:tls'
import t from 'tap'
import { checkDisk } from '../../src/cli/doctor/disk.js'
import { checkKubectl } from '../../src/cli/doctor/kubectl.js'
import { checkRegistry } from '../../src/cli/doctor/registry.js'
import { withEnvironment } from '../support/environment.js'
import { noShellScripts } from '../support/platform.js'
import { troupe } from '../support/troupe.js'

const dir = t.testdir({ 'not-pem': 'text', 'ca.pem': rootCertificates.join('\n'), bin: {} })

async function serve(t, handler) {
  const server = createServer(handler).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => server.close().closeAllConnections())
  return { server, host: `127.0.0.1:${server.address().port}` }
}

const registryChecks = (registry, env = {}, timeoutMs = 60_000) =>
  withEnvironment(env, () => checkRegistry(registry, timeoutMs, new AbortController().signal))
const named = (checks, name) => checks.filter((check) => check.name === name)

t.test('a registry, its mirrors, and servers that are not registries', async (t) => {
  const good = await serve(t, (_, response) => response.writeHead(401, { 'www-authenticate': 'Basic realm="r"' }).end())
  const portal = await serve(t, (_, response) => response.writeHead(200, { 'content-type': 'text/html' }).end('Log in'))
  const silent = await serve(t, () => {})
  const check = async (...args) => named(await registryChecks(...args), 'registry')
  t.match(await check(good.host), [{ status: 'ok' }])
  t.match(await check(portal.host), [{ status: 'failed', message: /a web page/, fix: /troupe image import/ }])
  const only = (...hosts) => ({ TROUPE_REGISTRY_MIRRORS: hosts.map((host) => `*=http://${host}`).join() })
  t.match(await check('registry.example', only(silent.host), 50), [{ status: 'failed', message: /did not respond within 0.05 s/ }])
  t.match(await check('registry.example', only(portal.host, good.host)), [{ status: 'warning' }, { status: 'ok', message: /mirror/ }])
  t.match(await check('registry.example', { TROUPE_REGISTRY_MIRRORS: '*=off' }), [{ status: 'skipped' }])
  t.match(await check(undefined, { TROUPE_REGISTRY_MIRRORS: 'nonsense' }), [{ status: 'failed', message: /invalid registry mirror/ }])
})

t.test('proxies are used and described without their logins', async (t) => {
  const proxy = await serve(t, () => {})
  proxy.server.on('connect', (_, socket) => socket.end('HTTP/1.1 407 Proxy Authentication Required\r\nContent-Length: 0\r\n\r\n'))
  const refused = await registryChecks('registry.example', { https_proxy: `http://someone:s3cret@${proxy.host}` })
  t.match(named(refused, 'proxy'), [{ status: 'ok', message: `HTTPS_PROXY is http://${proxy.host}, with a login` }])
  t.match(named(refused, 'registry'), [{ status: 'failed', message: /wants a login/ }])
  const broken = await serve(t, () => {})
  broken.server.on('connect', (_, socket) => socket.destroy())
  const cut = await registryChecks('certificate.example', { https_proxy: `http://${broken.host}` })
  t.match(named(cut, 'registry'), [{ message: /certificate/, fix: /^Check HTTPS_PROXY/ }], 'the advice does not depend on the wording')
  const socks = await registryChecks(undefined, { HTTPS_PROXY: `socks5://someone:s3cret@${proxy.host}` })
  t.match(named(socks, 'proxy'), [{ status: 'failed', fix: /SOCKS/ }])
  const plainOnly = await registryChecks(undefined, { HTTP_PROXY: `http://someone:s3cret@${proxy.host}` })
  t.match(named(plainOnly, 'proxy'), [{ status: 'warning', fix: /HTTPS_PROXY/ }])
  t.notMatch(JSON.stringify([refused, socks, plainOnly]), /s3cret|someone/)
})

t.test('CA files', async (t) => {
  const check = async (file) => named(await registryChecks(undefined, { NODE_EXTRA_CA_CERTS: join(dir, file) }), 'ca')
  t.match(await check('ca.pem'), [{ status: 'ok' }])
  t.match(await check('not-pem'), [{ status: 'warning', message: /no PEM certificate/ }])
  t.match(await check('absent'), [{ status: 'warning', message: /ENOENT/ }])
})

t.test('kubectl and its version skew', { skip: noShellScripts }, async (t) => {
  const check = () => withEnvironment({ PATH: join(dir, 'bin') }, checkKubectl)
  t.match(await check(), { status: 'warning', message: /not on the PATH/, fix: /Install kubectl 1.36/ })
  for (const [version, status] of Object.entries({ 'v1.34.9': 'warning', 'v1.35.0-eks': 'ok', 'v1.37.1': 'ok', 'v1.38.0': 'warning' })) {
    writeFileSync(join(dir, 'bin/kubectl'), `#!/bin/sh\necho '{"clientVersion": {"gitVersion": "${version}"}}'`, { mode: 0o755 })
    t.match(await check(), { status, message: version })
  }
})

t.test('a data directory that cannot be created', async (t) => {
  t.match(checkDisk(join(dir, 'not-pem/data'))[0], { status: 'failed', message: /is not a directory/, fix: /--data-dir/ })
  t.match(checkDisk(join(dir, 'new/data'))[0], { message: /free for data/ })
})

t.test('the command on Windows, and its exit codes', async (t) => {
  const preload = resolve(import.meta.dirname, '../../../test/cluster/threads/fixtures/windows.cjs')
  const env = {
    NODE_OPTIONS: `--require ${JSON.stringify(preload)}`,
    XDG_DATA_HOME: dir,
    TROUPE_STATE_DIR: dir,
    HTTPS_PROXY: '',
    https_proxy: '',
  }
  const [json, failed, invalid] = await Promise.all([
    troupe(['doctor', '--no-registry', '--json'], env),
    troupe(['doctor', '--no-registry', '--data-dir', join(dir, 'not-pem')], env),
    troupe(['doctor', '--registry', 'me:s3cret@127.0.0.1'], env),
  ])
  t.equal(json.code, 0)
  t.match(JSON.parse(json.stdout), { ok: true, runtime: 'sim', checks: [{ name: 'system', status: 'warning', fix: /up --in docker/ }] })
  t.match(failed, { code: 1, stdout: /^failed +disk .*\n +Fix: .*\n[\s\S]*^1 failed/m })
  t.match(invalid, { code: 2, stderr: /^troupe: --registry must be a host name[^@]*$/ })
})
