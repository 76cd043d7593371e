import { createPrivateKey, X509Certificate } from 'node:crypto'
import { copyFileSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import t from 'tap'
import { openDataDir } from '../../../../src/cluster/threads/drivers/data-dir.js'
import { keptEtcdPki, keptFrontProxy, keptPki } from '../../../../src/cluster/threads/pki/drivers/pki-folders.js'
import { realTime } from '../../../../src/kernel/thread/real-time.js'
import { pathsIn } from '../../../runner/catalog.js'
import { noFileModes } from '../../../support/platform.js'

const request = { clusterName: 'test', dnsNames: ['localhost'], ipAddresses: ['127.0.0.1', '::1'] }
const leaves = ['etcd/client', 'etcd/server', 'front-proxy/client', 'pki/admin', 'pki/apiserver']
const pairsOf = (...names) => names.flatMap((name) => [`${name}.crt`, `${name}.key`])

/** A data directory with all three PKIs. `start()` opens them again and returns the files that changed. */
async function prepare(t) {
  const dataDir = await openDataDir(undefined)
  t.teardown(dataDir.release)
  const path = (name) => join(dataDir.path, name)
  const read = (name) => readFileSync(path(name), 'utf8')
  const names = () => pathsIn(dataDir.path).filter((name) => /[.](crt|key)$/.test(name))
  const files = () => Object.fromEntries(names().map((name) => [name, read(name)]))
  const warnings = []
  const warn = (message) => warnings.push(message)
  async function start(changes = {}) {
    const before = files()
    await keptPki(dataDir, { ...request, ...changes }, warn)
    await keptEtcdPki(dataDir, { ...request, ...changes }, warn)
    await keptFrontProxy(dataDir, 'test', warn)
    return names()
      .filter((name) => read(name) !== before[name])
      .sort()
  }
  await start()
  writeFileSync(path('kubeconfig'), '')
  return { path, read, files, start, warnings }
}

t.test('a missing or damaged leaf is reissued, and nothing else changes', async (t) => {
  const { path, read, start } = await prepare(t)
  t.same(await start(), [])
  for (const leaf of leaves) {
    for (const file of pairsOf(leaf))
      for (const damage of [rmSync, (target) => writeFileSync(target, 'garbage')]) {
        damage(path(file))
        t.same(await start({ clusterName: 'renamed' }), pairsOf(leaf), file)
      }
    const [certificate, ca] = [`${leaf}.crt`, `${dirname(leaf)}/ca.crt`].map((name) => new X509Certificate(read(name)))
    t.ok(
      certificate.checkIssued(ca) && certificate.verify(ca.publicKey) && certificate.checkPrivateKey(createPrivateKey(read(`${leaf}.key`))),
    )
    t.equal(statSync(path(`${leaf}.key`)).mode & 0o777, 0o600, 'the key is private', { skip: noFileModes })
  }
})

t.test('a leaf with the wrong names or issuer is reissued', async (t) => {
  const { path, read, start, warnings } = await prepare(t)
  t.same(await start({ ipAddresses: [...request.ipAddresses, '192.0.2.1'] }), pairsOf('etcd/server', 'pki/apiserver'))
  t.ok(new X509Certificate(read('pki/apiserver.crt')).checkIP('192.0.2.1'))
  for (const [from, to, reason] of [
    ['pki/apiserver', 'pki/admin', /does not name CN=kubernetes-admin, O=system:masters/],
    ['etcd/server', 'pki/apiserver', /not signed by ca.crt/],
  ]) {
    for (const suffix of ['.crt', '.key']) copyFileSync(path(from + suffix), path(to + suffix))
    t.same(await start(), pairsOf(to))
    t.match(warnings.at(-1), reason)
  }
})

t.test('leaves are reissued 90 days before they expire, and an expired CA is refused', async (t) => {
  const { start } = await prepare(t)
  const now = Date.now()
  let days = 5 * 365 - 91
  t.capture(realTime, 'now', () => now + days * 86_400_000)
  t.same(await start(), [])
  days += 2
  t.same(await start(), pairsOf(...leaves))
  days = 11 * 365
  await t.rejects(start(), { code: 'DataDirUnusable', message: /pki\/ca.crt has expired/ })
})

t.test('a lost root is refused by name, and no file changes', async (t) => {
  for (const [name, message, replacement] of [
    ...['pki/ca.key', 'pki/ca.crt', 'pki/sa.key', 'etcd/ca.crt', 'front-proxy/ca.crt'].map((name) => [name, `${name} is missing`]),
    ['pki', 'delete pki/ and kubeconfig'],
    ['pki/sa.key', 'sa.key is damaged', 'version'],
    ['pki/ca.key', 'is not the key of ca.crt', 'pki/sa.key'],
  ]) {
    const { path, files, start } = await prepare(t)
    rmSync(path(name), { recursive: true })
    if (replacement) copyFileSync(path(replacement), path(name))
    const before = files()
    await t.rejects(start(), { code: 'DataDirUnusable', message: new RegExp(message) })
    t.same(files(), before)
  }
})

t.test('a folder from a version that kept no CA key works while its leaves do', async (t) => {
  const { path, start, warnings } = await prepare(t)
  rmSync(path('etcd/ca.key'))
  t.same(await start({ dnsNames: ['localhost', 'other.test'] }), pairsOf('pki/apiserver'))
  t.match(warnings.at(-1), /server.crt does not name other.test, and cannot be reissued without ca.key/)
  rmSync(path('etcd/client.crt'))
  await t.rejects(start(), { code: 'DataDirUnusable', message: /client.crt is missing.*without ca.key.*delete etcd\// })
  rmSync(path('etcd'), { recursive: true })
  t.same(await start(), pairsOf('etcd/ca', 'etcd/client', 'etcd/server'))
})
