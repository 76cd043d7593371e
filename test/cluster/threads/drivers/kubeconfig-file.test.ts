import { execFile } from 'node:child_process'
import {
  chmodSync,
  existsSync,
  lstatSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { promisify } from 'node:util'
import t from 'tap'
import { mergeKubeconfig, openKubeconfig, removeFromKubeconfig } from '../../../../src/cluster/threads/pki/drivers/kubeconfig-file.js'
import { createPki } from '../../../../src/cluster/threads/pki/drivers/pki.js'
import { renderKubeconfig } from '../../../../src/cluster/threads/pki/kubeconfig.js'
import { parseYamlDocuments } from '../../../../src/kubernetes/api/codec/yaml.js'
import { withEnvironment } from '../../../support/environment.js'
import { noFileModes, noLinks } from '../../../support/platform.js'

const root = mkdtempSync(join(tmpdir(), 'troupe-kubeconfig-'))
t.teardown(() => rmSync(root, { recursive: true }))

function fileWith(text) {
  const path = join(mkdtempSync(join(root, 'd')), 'config')
  if (text !== undefined) writeFileSync(path, text, { mode: 0o600 })
  return path
}

const ofCluster = (name) =>
  renderKubeconfig({ name, server: 'https://127.0.0.1:1', pki: createPki({ clusterName: name, dnsNames: ['localhost'], ipAddresses: [] }) })
const [a, b, otherA] = ['a', 'b', 'a'].map(ofCluster)
const textOf = (path) => readFileSync(path, 'utf8')
const load = (path) => parseYamlDocuments(textOf(path))[0].value
const contextsOf = (path) => load(path).contexts.map(({ name }) => name)

const work = `# My clusters
apiVersion: v1
kind: Config
clusters:
# Ask before you use it
- name: work
  cluster:
    server: https://work.invalid
    certificate-authority: ../ca.crt
contexts:
- name: work
  context: {cluster: work, user: me}
users:
- name: me
  user:
    token: "0123"
    exec:
      args: ["12:30", 'yes', e2]
      provideClusterInfo: yes
current-context: work
future-field: 1
`

t.test('a merge keeps every other entry, field and comment, and a removal undoes it', async (t) => {
  const path = fileWith(work)
  const before = load(path)
  await mergeKubeconfig(path, a)
  const own = JSON.parse(a)
  const lists = ['clusters', 'users', 'contexts'].map((list) => [list, [...before[list], ...own[list]]])
  t.same(load(path), { ...before, ...Object.fromEntries(lists), 'current-context': 'troupe-a' })
  await removeFromKubeconfig(path, a)
  t.same(load(path), { ...before, 'current-context': '' })
  t.match(textOf(path), /# My clusters[\s\S]*# Ask before you use it/)
  t.same(readdirSync(dirname(path)), ['config'])
})

t.test('a removal does not let the current context of a later file in KUBECONFIG take over', async (t) => {
  const currentAfterRemoval = async (filesAround) => {
    const path = fileWith('')
    const file = await openKubeconfig(path, 'a')
    await file.merge(a)
    await withEnvironment({ ...process.env, KUBECONFIG: filesAround(path).join(delimiter) }, file.remove)
    return load(path)['current-context']
  }
  t.equal(await currentAfterRemoval((path) => [path, fileWith(), fileWith(work)]), 'troupe-a (deleted)')
  t.equal(await currentAfterRemoval((path) => [fileWith(work), path]), '')
  t.equal(await currentAfterRemoval((path) => [path, fileWith('kind: Config'), path]), '')
})

t.test('other forms of a kubeconfig', async (t) => {
  const forms = {
    empty: '',
    'only a comment': '# nothing yet\n',
    "kubectl's empty file":
      'apiVersion: v1\nclusters: null\ncontexts: []\ncurrent-context: ""\nkind: Config\npreferences: {}\nusers: null\n',
    'flow style': '{kind: Config, users: [{name: me, user: {token: x}}]}',
    aliases: 'kind: Config\ncurrent-context: &n me\nusers:\n- {name: *n, user: {token: x}}\n',
    'UTF-16': Buffer.from(`\ufeff${work}`, 'utf16le'),
  }
  for (const [name, text] of Object.entries(forms)) {
    const path = fileWith(text)
    await mergeKubeconfig(path, a)
    const users = load(path).users.map((user) => user.name)
    t.same(users, /m\0?e\0?,|work|w\0o|&n/.test(String(text)) ? ['me', 'troupe-a'] : ['troupe-a'], name)
  }
})

t.test('a new file, and one that a release wrote, are JSON', async (t) => {
  const path = join(fileWith(), 'new', 'config')
  await mergeKubeconfig(path, a)
  t.same(JSON.parse(textOf(path)), JSON.parse(a))
  t.equal(statSync(path).mode & 0o777, 0o600, 'it is private', { skip: noFileModes })
  const released = fileWith(otherA)
  await mergeKubeconfig(released, a)
  t.equal(textOf(released), a)
})

t.test('a cluster removes only entries that are still its own', async (t) => {
  const path = fileWith(work)
  for (const one of [a, b, otherA]) await mergeKubeconfig(path, one)
  await removeFromKubeconfig(path, a)
  await removeFromKubeconfig(path, b)
  t.same([contextsOf(path), load(path)['current-context']], [['work', 'troupe-a'], 'troupe-a'])
  rmSync(path)
  await removeFromKubeconfig(path, otherA)
  t.notOk(existsSync(path))
})

t.test('a namespace that the user set outlasts a restart, but not the cluster', async (t) => {
  const path = fileWith(a.replace('"user": "troupe-a"', '"user": "troupe-a", "namespace": "mine"'))
  await mergeKubeconfig(path, a.replace(':1"', ':2"'))
  t.match(load(path), { contexts: [{ context: { namespace: 'mine' } }], clusters: [{ cluster: { server: /:2$/ } }] })
  await mergeKubeconfig(path, otherA)
  t.same(load(path), JSON.parse(otherA))
})

t.test('a file that cannot be merged is refused and kept', async (t) => {
  const refused = [
    [`${work}  broken: [`, /line \d+/],
    [`${work}---\n${work}`, /several YAML documents/],
    [`${work}users: []\n`, /users/],
    ['my notes', /not a kubeconfig/],
    ['{"name": "my-package"}', /not a kubeconfig/],
    ['apiVersion: v1\nkind: Pod\n', /not a kubeconfig/],
    ['kind: Config\nusers: {me: {}}\n', /"users" is not a list/],
    [work.replace('- name: me', '- name: troupe-a'), /user "troupe-a" was not written by Troupe/],
    [work.replace('- name: work', '- name: troupe-a'), /cluster "troupe-a" was not/],
    [work.replace('name: work\n  context', 'name: troupe-a\n  context'), /context "troupe-a" was not/],
  ]
  for (const [text, message] of refused) {
    const path = fileWith(text)
    await t.rejects(openKubeconfig(path, 'a'), { code: 'FileUnusable', message })
    await t.rejects(mergeKubeconfig(path, a), { code: 'FileUnusable', message })
    t.same([textOf(path), readdirSync(dirname(path))], [text, ['config']])
  }
  await t.rejects(openKubeconfig(root, 'a'), { code: 'FileUnusable', message: /directory/ })
})

t.test('a link stays a link, and the key is never readable by every user', { skip: noFileModes }, async (t) => {
  for (const [before, after] of [
    [0o640, 0o640],
    [0o644, 0o600],
  ]) {
    const [target, link] = [fileWith(work), fileWith()]
    chmodSync(target, before)
    symlinkSync(target, link)
    await mergeKubeconfig(link, a)
    t.same([lstatSync(link).isSymbolicLink(), contextsOf(target), statSync(target).mode & 0o777], [true, ['work', 'troupe-a'], after])
  }
})

t.test('processes that merge at once all get their entries, after kubectl releases its lock', async (t) => {
  const path = fileWith(work)
  const link = noLinks() ? path : fileWith()
  if (link !== path) symlinkSync(path, link)
  writeFileSync(`${path}.lock`, '')
  const script = `const { mergeKubeconfig } = await import('${import.meta.resolve('../../../../src/cluster/threads/pki/drivers/kubeconfig-file.js')}')
    const merged = Promise.all(process.argv.slice(2).map((one) => mergeKubeconfig(process.argv[1], one)))
    console.log('waiting')
    await merged`
  const runs = [
    [path, 'c', 'd', 'e'],
    [link, 'f', 'g', 'h'],
  ].map(([file, ...names]) => promisify(execFile)(process.execPath, ['--input-type=module', '-e', script, file, ...names.map(ofCluster)]))
  await Promise.all(runs.map(({ child }) => new Promise((resolve) => child.stdout.once('data', resolve))))
  t.equal(textOf(path), work)
  rmSync(`${path}.lock`)
  await Promise.all(runs)
  t.equal(contextsOf(path).length, 7)
})
