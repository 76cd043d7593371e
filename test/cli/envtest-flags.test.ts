/** How the envtest launchers read flags, controller names and version selectors. Also generates docs/reference/envtest-flags.md. */
import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { etcd, harmlessEtcdFlags, harmlessLimits, readEtcdFlags } from '../../src/cli/envtest/etcd-flags.js'
import { harmlessApiServerFlags, offValues, readApiServerFlags, storageFormatFlags } from '../../src/cli/envtest/kube-apiserver-flags.js'
import { matchingVersions } from '../../src/cli/envtest/setup-envtest.js'
import { disabledBy, parseControllers } from '../../src/cluster/config/controller-list.js'
import { controllerNames } from '../../src/kubernetes/controllers/catalog.js'
import { kubeApiServer } from '../../src/kubernetes/flags/kube-apiserver.js'
import { noTool } from '../support/real-etcd.js'

function read(reader, ...args) {
  const warnings = []
  return { flags: reader(args, (message) => warnings.push(message)), warnings }
}

t.test("kube-apiserver's harmless flags are dropped with a warning, and others are kept", async (t) => {
  const args = ['-v', '6', '--log_flush_frequency=1s', '--profiling=0', '', '--insecure-port=0', '--audit-log-path=', '--anonymous-auth=F']
  const { flags, warnings } = read(readApiServerFlags, ...args, '--allow-privileged=false', '--disable-http2-serving', '--typo=')
  t.same(flags, {
    'anonymous-auth': 'false',
    'allow-privileged': 'false',
    'disable-http2-serving': 'true',
    typo: '',
    'disable-admission-plugins': ',NodeRestriction',
  })
  t.match(warnings, [/^--v=6 has no effect: /, /^--log-flush-frequency=1s /, /^--profiling=false /])
  t.throws(() => read(readApiServerFlags, '--v=high'), /--v is "high", it must be a whole number/)
  t.notOk(read(readApiServerFlags, '--enable-admission-plugins=NodeRestriction').flags['disable-admission-plugins'])
  t.same(
    Object.keys(harmlessApiServerFlags).filter((name) => name in kubeApiServer.acts),
    [],
    'no supported flag is dropped',
  )
})

t.test('--runtime-config may name a resource, or omit the value', async (t) => {
  const { flags, warnings } = read(
    readApiServerFlags,
    '--runtime-config=a.io/v1beta1/bundles=true,api/all',
    '--runtime-config=b/v1/c=false',
  )
  t.equal(flags['runtime-config'], 'a.io/v1beta1=true,api/all=true,b/v1/c=false')
  t.same(warnings, ['--runtime-config=a.io/v1beta1/bundles=true enables all resources of a.io/v1beta1'])
})

t.test('APIServerIdentity=false takes its dependent gate with it, unless the suite names that', async (t) => {
  const gates = (value) => read(readApiServerFlags, `--feature-gates=${value}`).flags['feature-gates']
  t.equal(gates('kube:APIServerIdentity=false'), 'kube:APIServerIdentity=false,kube:UnknownVersionInteroperabilityProxy=false')
  for (const kept of ['APIServerIdentity=true', 'APIServerIdentity=false,UnknownVersionInteroperabilityProxy=true'])
    t.equal(gates(kept), kept)
})

t.test("etcd's flags", async (t) => {
  const harmless = [
    '--unsafe-no-fsync',
    '--quota-backend-bytes=8589934592',
    '--experimental-compaction-batch-limit=5',
    '--max-request-bytes=10485760',
  ]
  const { flags, warnings } = read(readEtcdFlags, '--data-dir', 'd', ...harmless)
  t.same([flags, warnings.length], [{ 'data-dir': 'd' }, 4])
  for (const [arg, message] of Object.entries({
    '--quota-backend-bytes=65536': /not supported: .* below 100 MiB. Set TEST_ASSET_ETCD/,
    '--auto-tls': /--auto-tls=true is not supported: /,
    '--election-timeout=soon': /must be a whole number/,
    '--election-timeot=1': /did you mean --election-timeout/,
  }))
    t.throws(() => read(readEtcdFlags, arg), message, arg)
})

function unclassified(t, program, ...tables) {
  const { stdout, stderr } = spawnSync(program, ['--help'], { encoding: 'utf8' })
  const names = [...`${stdout}${stderr}`.matchAll(/^ {2,6}(?:-., )?--(?:experimental-)?([a-z0-9-]+)/gm)].map(([, name]) => name)
  t.ok(names.length > 50, `${program} lists its flags`)
  return names.filter((name) => !tables.some((table) => name in table))
}

t.test('every flag of etcd is classified', { skip: noTool('etcd') }, async (t) => {
  t.same(unclassified(t, 'etcd', etcd.acts, etcd.refused, harmlessEtcdFlags), [])
})

const upstream = process.env.TROUPE_UPSTREAM_BIN
t.test('every flag of kube-apiserver is classified', { skip: !upstream && 'set TROUPE_UPSTREAM_BIN' }, async (t) => {
  const { acts, agrees, refused } = kubeApiServer
  t.same(unclassified(t, join(upstream, 'kube-apiserver'), acts, agrees, refused), [])
})

t.test('--controllers', async (t) => {
  const disabled = (list) => disabledBy(parseControllers(list))
  const running = (list) => [...controllerNames, 'scheduler', 'dns'].filter((name) => !disabled(list).includes(name))
  t.same(running('garbagecollector, namespace-controller'), ['namespace-controller', 'garbage-collector-controller'])
  t.same(running('ttl,scheduler'), ['ttl-controller', 'scheduler'])
  t.same(disabled('*,-job,-scheduler'), ['job-controller', 'scheduler'])
  t.throws(() => parseControllers('namespce'), /did you mean namespace-controller/)
  t.throws(() => parseControllers(''), /not a controller/)
  t.throws(() => parseControllers('-job'), /enables nothing/)
})

t.test("setup-envtest's version selectors", async (t) => {
  for (const [selectors, versions] of [
    ['1.35 1.35.2 v1.35.0 1.35.x! 1.35.* ~1.35.1', '1.35'],
    ['latest >=1.30 >1.34.0', '1.34 1.35 1.36 1.37'],
    ['<1.36 <1.36.0 <=1.35 <1.35.1', '1.34 1.35'],
    ['>1.35', '1.36 1.37'],
    ['1.3 1.33.0 1.38 <1.34', ''],
  ])
    for (const selector of selectors.split(' ')) t.equal(matchingVersions(selector).join(' '), versions, selector)
  t.throws(() => matchingVersions('1.'), /not a version/)
})

function byReason(reasons) {
  const groups = new Map()
  for (const [name, reason] of Object.entries(reasons)) {
    const because = reason.means ?? reason
    groups.set(because, [...(groups.get(because) ?? []), `\`${name}\``])
  }
  return `| Reason | Flags |\n|---|---|\n${[...groups].map(([because, names]) => `| ${because} | ${names.join(', ')} |`).join('\n')}`
}

const page = `# Flags of the envtest launchers

The launchers of [\`troupe envtest\`](../guides/envtest.md) treat each upstream flag as supported, harmless or refused. A harmless flag is
accepted with a warning and has no effect. A refused or unknown flag fails the start. This page is generated from src/cli/envtest/.

## kube-apiserver

The [component flags](flags.md#kube-apiserver) apply, except as follows. \`etcd-servers\`, \`etcd-cafile\`, \`etcd-certfile\`, \`etcd-keyfile\`,
\`version\` and \`help\` are supported.

Accepted with the value that turns the feature off: ${Object.entries(offValues)
  .map(([name, value]) => `\`${name}=${value}\``)
  .join(', ')}.

Harmless:

${byReason(harmlessApiServerFlags)}

Harmless unless \`TEST_ASSET_ETCD\` names a real etcd:

${byReason(storageFormatFlags)}

## etcd

These are the flags of etcd 3.4 to 3.6. Each may have the prefix \`experimental-\`. Supported:

| Flag | Meaning |
|---|---|
${Object.entries(etcd.acts)
  .map(([name, { means }]) => `| \`${name}\` | ${means} |`)
  .join('\n')}

Harmless:

${byReason(harmlessEtcdFlags)}

Refused, as are ${Object.entries(harmlessLimits)
  .map(([name, size]) => `\`${name}\` below ${size} MiB`)
  .join(' and ')}:

${byReason(etcd.refused)}
`

t.test('docs/reference/envtest-flags.md matches the tables', async (t) => {
  const file = new URL('../../../docs/reference/envtest-flags.md', import.meta.url)
  if (process.env.UPDATE) writeFileSync(file, page)
  t.equal(readFileSync(file, 'utf8'), page, 'run with UPDATE=1 to regenerate it')
})
