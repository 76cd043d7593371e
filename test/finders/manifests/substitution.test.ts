/** Flux's variables, and the generators of an ApplicationSet. */
import t from 'tap'
import { applicationsOf } from '../../../src/finders/manifests/gitops/application-set.js'
import { envsubst } from '../../../src/finders/manifests/gitops/envsubst.js'
import { substitute, variablesOf } from '../../../src/finders/manifests/gitops/variables.js'

const values = { path: 'a/b/c.tar.gz', word: 'hello', empty: '' }
// In these cases, @ stands for a dollar sign.
const dollars = (text) => text.replaceAll('@', '$')

t.test('envsubst supports defaults, length, case, substrings, trimming and replacement', async (t) => {
  for (const [given, expected] of Object.entries({
    '@{word} @word @@{word} @{none}.': 'hello @word @{word} .',
    '@{none:=x} @{empty:-x} @{word:=x} @{none:=@{word}}': 'x x hello hello',
    '@{#word} @{word^} @{word^^} @{word:1} @{word:1:2}': '5 Hello HELLO ello el',
    '@{path#*/} @{path##*/} @{path%.*} @{path%%.*} @{path#x}': 'b/c.tar.gz c.tar.gz a/b/c.tar a/b/c a/b/c.tar.gz',
    '@{word/l/L} @{word//l/L} @{word/#l/L} @{word/%o/O} @{path//\\//-}': 'heLlo heLLo hello hellO a-b-c.tar.gz',
  }))
    t.equal(
      envsubst(dollars(given), (name) => values[name]),
      dollars(expected),
    )
  t.throws(() => envsubst(dollars('@{word'), () => ''), /no closing brace/)
  t.throws(() => envsubst(dollars('@{ word }'), () => ''), /cannot substitute/)
})

t.test("a variable's value is guessed only if its source is encrypted or missing", async (t) => {
  const sources = {
    plain: { kind: 'ConfigMap', apiVersion: 'v1', metadata: {}, data: { count: '2', same: 'first' } },
    secret: { kind: 'Secret', apiVersion: 'v1', metadata: {}, data: { same: btoa('second'), NAS_IP: 'ENC[AES256_GCM,data:x]' } },
  }
  const spec = { replicas: dollars('@{count}'), text: dollars('<@{same}|@{NAS_IP}|@{other:=kept}>') }
  const specWith = (names, metadata = {}) => {
    const owner = { spec: { postBuild: { substituteFrom: names.map((name) => ({ name })) } } }
    const variables = variablesOf(owner, (_, name) => sources[name])
    const object = { apiVersion: 'v1', kind: 'Thing', metadata: { name: 'a', ...metadata }, spec }
    return substitute({ object, locate: () => ({ file: 'a.yaml' }) }, variables, new Map()).object.spec
  }
  t.match(specWith(['plain', 'secret']), { replicas: 2, text: /^<second\|198\.19\.\d+\.\d+\|kept>$/ })
  t.throws(() => specWith(['plain']), /NAS_IP is not defined/)
  t.match(specWith(['secret', 'absent']), { replicas: 'unknown-count', text: /^<second\|.*\|kept>$/ })
  t.strictSame(specWith([]), spec, 'without variables, Flux substitutes nothing')
  t.strictSame(specWith(['plain'], { labels: { 'kustomize.toolkit.fluxcd.io/substitute': 'disabled' } }), spec)
})

t.test('the list, git, matrix and clusters generators produce Applications, and unsupported ones are refused', async (t) => {
  const sources = {
    folders: async (_url, _revision, pattern) => ({ 'eu/*': ['eu/My_App', 'eu/old'], 'eu/old': ['eu/old'] })[pattern] ?? [],
    files: async () => [{ path: 'eu/one/config.yaml', text: 'cluster: {name: blue}' }],
    clusters: () => [{ name: 'in-cluster' }],
  }
  const names = async (name, ...generators) => {
    const set = { metadata: {}, spec: { generators, template: { metadata: { name } } } }
    return (await applicationsOf(set, sources)).map(({ metadata }) => metadata.name)
  }
  const list = { list: { elements: [{ region: 'eu' }, { region: 'us' }] } }
  t.strictSame(await names('{{ region }}-{{other}}', list), ['eu-{{other}}', 'us-{{other}}'])
  t.strictSame(await names('{{region}}', { ...list, selector: { matchLabels: { region: 'us' } } }), ['us'])
  const git = { git: { directories: [{ path: 'eu/old', exclude: true }, { path: '{{region}}/*' }] } }
  t.strictSame(await names('{{region}} {{path[0]}} {{path.basenameNormalized}}', { matrix: { generators: [list, git] } }), ['eu eu my-app'])
  t.strictSame(await names('{{cluster.name}} {{path}}', { git: { files: [{ path: '**' }] } }), ['blue eu/one'])
  t.strictSame(await names('{{values.a}}', { clusters: { values: { a: '{{name}}' } } }), ['in-cluster'])
  await t.rejects(names('a', { clusters: { selector: { matchLabels: { a: 'b' } } } }), /no Secret of a cluster/)
  await t.rejects(names('a', list, { pullRequest: {} }), /pullRequest generator is not supported/)
})
