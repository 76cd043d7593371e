/** The verdict of `troupe check` on a Flux or Argo CD repository, both as a whole and compared with an earlier revision (--base). */
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { join, resolve } from 'node:path'
import t from 'tap'
import { application, configMap, git, helmRelease, kustomization, object, repository, write } from './gitops-samples.js'
import { budget, chart, deployment, needs } from './samples.js'

const options = { skip: needs('helm').skip || needs('kubectl').skip, timeout: 600_000 }
const main = resolve(import.meta.dirname, '../../../src/cli/main.js')
const named = (name, text = deployment) => text.replaceAll('web', name)
const shopChart = {
  'chart/Chart.yaml': chart['Chart.yaml'],
  'chart/values.yaml': 'least: 1\n',
  'chart/templates/web.yaml': deployment,
  'chart/templates/budget.yaml': chart.templates['budget.yaml'],
}
t.setTimeout(1_800_000)

/**
 * Runs a troupe command, and returns its JSON output with `status` (0 passed, 2 usage error, 6 failed, 7 inconclusive), `statuses` (the
 * status of each application, by short name) and `found` (each finding as "RULE OBJECT-NAME").
 */
function troupe(cwd, line, env = {}) {
  const args = [main, ...line.split(' '), '--seeds', '1', '--json', ...(line.includes('--steps') ? [] : ['--steps', 'drain'])]
  const { status, stdout, stderr } = spawnSync(process.execPath, args, {
    cwd,
    env: { ...process.env, GITHUB_ACTIONS: '', ...env },
    encoding: 'utf8',
  })
  const result = JSON.parse(stdout || '{}')
  const statuses = Object.fromEntries((result.applications ?? []).map(({ name, status }) => [name.split('/').at(-1), status]))
  const found = result.findings?.map(({ rule, object, isInBase }) => `${rule} ${object.name}${isInBase ? ' in base' : ''}`).sort()
  return { ...result, status, stderr, statuses, found }
}

t.test('each application has its own verdict, and one that is left out prevents a pass', options, async (t) => {
  const root = repository(t, {
    ...shopChart,
    'flux/all.yaml': [kustomization('good', 'good'), kustomization('broken', 'broken'), kustomization('group', 'group')],
    'group/a.yaml': kustomization('nested', 'good'),
    'flux/release.yaml': helmRelease('shop', { chart: 'chart' }, { values: { least: 2 } }),
    'good/a.yaml': named('good'),
    'broken/kustomization.yaml': { resources: ['../../outside.yaml'] },
  })
  const all = troupe(root, 'check . --sarif out.sarif', { GITHUB_ACTIONS: 'true' })
  t.has(all, {
    status: 6,
    statuses: { good: 'passed', group: 'passed', nested: 'passed', broken: 'left-out', shop: 'failed' },
    found: ['drain-blocked web'],
  })
  t.match(all.stderr, /^::error file=chart\/templates\/budget.yaml,line=6,/m)
  const [{ physicalLocation }] = JSON.parse(readFileSync(join(root, 'out.sarif'), 'utf8')).runs[0].results[0].locations
  t.has(physicalLocation, { artifactLocation: { uri: 'chart/templates/budget.yaml' }, region: { startLine: 6 } })
  t.match(all.findings[0].replayCommand, '--applications helmrelease/shop/shop')
  const rest = troupe(root, 'check . --exclude release.yaml')
  t.match(rest, { status: 7, notChecked: [/broken.*outside.yaml" is outside the repository/] })
  t.notMatch(rest.assumed.join(), 'matches nothing')
  t.has(troupe(root, 'check . --exclude helmrelease/* broken'), { status: 0, statuses: { good: 'passed', broken: 'excluded' } })
  t.match(troupe(root, 'check . --applications none --sarif out.sarif'), { status: 2, stderr: 'there is no application "none"' })
  t.notOk(existsSync(join(root, 'out.sarif')), 'an error leaves no earlier report')
  t.equal(troupe(root, 'check . --applications kustomization/flux-system/good --steps drian').status, 7)
})

t.test('a guessed variable neither causes a finding nor hides one [filter: unknown-value]', options, async (t) => {
  const postBuild = { substituteFrom: [{ kind: 'Secret', name: 'elsewhere' }] }
  const withImage = (name) => named(name).replace(`image: ${name}`, `image: "\${IMAGE}"`)
  const root = repository(t, {
    'flux/all.yaml': ['count', 'typo'].map((name) => kustomization(name, name, { postBuild, targetNamespace: 'default' })),
    'count/a.yaml': named('count').replace('2', `\${COUNT}`),
    'typo/a.yaml': withImage('typo').replace('replicas: 2', 'replicas: -2'),
    'secret.txt': object('v1', 'Secret', 'elsewhere', 'flux-system', { stringData: { COUNT: '2' } }),
  })
  t.has(troupe(root, 'check flux --steps validate'), { statuses: { count: 'inconclusive', typo: 'failed' }, found: ['refused typo'] })
  t.has(troupe(root, 'check flux secret.txt --steps validate --exclude typo'), { status: 0, statuses: { count: 'passed' } })
})

t.test('a fork is checked under the original URL, and a missing path is left out [filter: own-source]', options, async (t) => {
  const source = { repoURL: 'http://127.0.0.1:1/original/fleet.git', targetRevision: 'v1' }
  const root = repository(t, {
    'argo/all.yaml': ['web', 'wep'].map((path) => application(path, { ...source, path })),
    'web/a.yaml': [deployment, budget],
  })
  const { statuses, hidden } = troupe(root, 'check .')
  t.has(statuses, { web: 'failed', wep: 'left-out' })
  t.equal(hidden.find(({ filter }) => filter === 'own-source').count, 2)
})

t.test("--base checks the upgrade of changed applications, and excuses only the base's findings", options, async (t) => {
  const reader = named('reader').replace('image: reader', 'image: reader, envFrom: [{configMapRef: {name: env}}]')
  const names = ['same', 'selector', 'known', 'reader', 'shared', 'repaired', 'gone']
  const applications = (list) => ({
    'argo/all.yaml': list.map((name) => application(name, { path: name }, { syncPolicy: { automated: { prune: true } } })),
  })
  const root = repository(t, {
    ...applications(names),
    ...Object.fromEntries(names.map((name) => [`${name}/a.yaml`, named(name)])),
    'known/budget.yaml': named('known', budget),
    'reader/a.yaml': reader,
    'shared/a.yaml': configMap('env', { a: '1' }),
    'repaired/a.yaml': named('repaired').replace('replicas: 2', 'replicas: -2'),
  })
  t.has(troupe(root, 'check . --base HEAD'), { status: 0, statuses: Object.fromEntries(names.map((name) => [name, 'unchanged'])) })
  write(root, { 'known/a.yaml': named('known').replace('image: known', 'image: newer'), 'repaired/a.yaml': named('repaired') })
  write(root, { 'shared/a.yaml': configMap('env', { a: '2' }) })
  const harmless = troupe(root, 'check . --base HEAD')
  t.strictSame([harmless.status, harmless.found], [0, ['drain-blocked known in base']])
  t.has(harmless.statuses, { same: 'unchanged', known: 'passed', repaired: 'passed', reader: 'passed' })
  git(root, 'commit', '-qam', 'Second')
  write(root, { ...applications([...names.slice(0, -1), 'added']), 'added/a.yaml': [named('added'), named('added', budget)] })
  write(root, { 'selector/a.yaml': named('selector').replaceAll('app: selector', 'app: other') })
  rmSync(join(root, 'gone'), { recursive: true })
  write(root, { 'same/a.yaml': named('same').replace('replicas: 2', 'replicas: -2') })
  const [status, index] = [git(root, 'status', '--porcelain'), readFileSync(join(root, '.git/index'))]
  const harmful = troupe(root, 'check . --base HEAD')
  t.strictSame([harmful.status, harmful.found], [6, ['drain-blocked added', 'refused same', 'upgrade-refused selector']])
  t.has(harmful.statuses, { known: 'unchanged', gone: 'removed' })
  t.strictSame(harmful.findings.map(({ location }) => location.file).sort(), ['added/a.yaml', 'same/a.yaml', 'selector/a.yaml'])
  t.strictSame([readFileSync(join(root, '.git/index')), git(root, 'status', '--porcelain')], [index, status])
  t.match(troupe(root, 'check . --base none'), { status: 2, stderr: 'no revision "none"' })
})

t.test('an upgrade loses only the objects that the change deletes, and a file can be excluded', options, async (t) => {
  const reader = (name) => named(name).replace(`image: ${name}`, `image: ${name}, envFrom: [{configMapRef: {name: ${name}}}]`)
  const root = repository(t, {
    'flux/all.yaml': ['moved', 'reader', 'shared'].map((name) => kustomization(name, name)),
    'moved/a.yaml': named('moved').replace('{name: moved}', '{name: moved, namespace: old}'),
    'reader/a.yaml': reader('reader'),
    'shared/a.yaml': object('v1', 'Namespace', 'old'),
    'shared/b.yaml': configMap('reader', { a: '1' }, 'default'),
  })
  rmSync(join(root, 'shared/b.yaml'))
  write(root, { 'moved/a.yaml': named('moved'), 'moved/budget.yaml': named('moved', budget) })
  const { found, statuses } = troupe(root, 'check . --base HEAD --exclude budget.yaml --steps drain,restart')
  t.has(statuses, { moved: 'passed', reader: 'failed', shared: 'passed' })
  t.match(found.join(), /^[\w-]+ reader$/)
})

t.test('--base passes forced and repaired upgrades, but not a refused or unreadable change', options, async (t) => {
  const root = repository(t, {
    ...shopChart,
    'chart/templates/web.yaml': deployment.replace('image: web', 'image: web, ports: [{containerPort: {{ .Values.port | default 80 }} }]'),
    'flux/all.yaml': [kustomization('forced', 'forced', { force: true }), application('plugin', { path: 'plugin', plugin: { name: 'a' } })],
    'flux/releases.yaml': [
      helmRelease('patched', { chart: 'chart' }),
      helmRelease('repaired', { chart: 'chart' }, { values: { port: 99_999 } }),
    ],
    'forced/a.yaml': named('forced'),
    'plugin/a.txt': 'first',
  })
  const patch = '- {op: add, path: /spec/selector/matchLabels/a, value: b}\n- {op: add, path: /spec/template/metadata/labels/a, value: b}'
  const postRenderers = [{ kustomize: { patches: [{ target: { kind: 'Deployment' }, patch }] } }]
  write(root, {
    'flux/releases.yaml': [helmRelease('patched', { chart: 'chart' }, { postRenderers }), helmRelease('repaired', { chart: 'chart' })],
    'flux/typo.yaml': kustomization('typo', 'forced', { sourceRef: { kind: 'GitRepository', name: 'flux-sytem' } }),
    'more/malformed.yaml': 'apiVersion: argoproj.io/v1alpha1\nkind: Application\n  metadata: {}\n',
    'forced/a.yaml': named('forced').replaceAll('app: forced', 'app: other'),
    'plugin/a.txt': 'second',
  })
  const expected = { forced: 'passed', repaired: 'passed', patched: 'failed', plugin: 'left-out', typo: 'failed', more: 'left-out' }
  t.has(troupe(root, 'check . --base HEAD').statuses, expected)
})

t.test('--base follows the Applications of an unchanged chart, and a named path is never skipped', options, async (t) => {
  const root = repository(t, {
    'apps/Chart.yaml': chart['Chart.yaml'],
    'apps/templates/a.yaml': application('web', { path: 'web' }),
    'web/a.yaml': deployment,
    'flux/a.yaml': kustomization('outer', 'outer'),
    'outer/a.yaml': kustomization('inner', 'web'),
    'extra/a.yaml': [named('extra'), named('extra', budget)],
    'more.yaml': helmRelease('named', { chart: 'none' }),
  })
  write(root, { 'web/a.yaml': deployment.replaceAll('app: web', 'app: other') })
  t.has(troupe(root, 'check apps --base HEAD'), { status: 6, statuses: { apps: 'unchanged' }, found: ['upgrade-refused web'] })
  t.has(troupe(root, 'check flux extra more.yaml').statuses, { 'other manifests': 'failed', named: 'failed' })
  git(root, 'commit', '-qam', 'Second')
  write(root, { 'outer/b.yaml': configMap('added', {}, 'default'), 'spare/Chart.yaml': chart['Chart.yaml'] })
  const { status, notChecked } = troupe(root, 'check . --base HEAD')
  t.equal(status, 0, 'a change without pods has nothing to drain')
  t.match(notChecked.join(), 'spare/Chart.yaml')
})

t.test('--base compares a chart with its earlier revision, directly or through a HelmRelease', options, async (t) => {
  const root = repository(t, { ...shopChart, 'values.yaml': 'least: 2\n', 'flux/shop.yaml': helmRelease('shop', { chart: 'chart' }) })
  t.has(troupe(root, 'check chart -f values.yaml --base HEAD'), { status: 0, statuses: { chart: 'unchanged' } })
  write(root, { 'values.yaml': 'least: 1\n' })
  t.strictSame(troupe(root, 'check chart -f values.yaml --base HEAD').found, [], 'each side has its own values')
  write(root, {
    'chart/templates/web.yaml': deployment
      .replace('labels: {app: web}', 'labels: {app: web, a: b}')
      .replace('{app: web}}', '{app: web, a: b}}'),
  })
  for (const path of ['chart', 'flux'])
    t.has(troupe(root, `check ${path} --base HEAD`), {
      status: 6,
      found: ['upgrade-refused web'],
      findings: [{ location: { file: 'chart/templates/web.yaml' } }],
    })
})

t.test('Flux refuses a namespaced object that names no namespace, and Argo CD does not', options, async (t) => {
  const schema = { openAPIV3Schema: { type: 'object' } }
  const definition = (kind, scope, plural = `${kind.toLowerCase()}s`) =>
    object('apiextensions.k8s.io/v1', 'CustomResourceDefinition', `${plural}.example.com`, undefined, {
      spec: { group: 'example.com', scope, names: { kind, plural }, versions: [{ name: 'v1', served: true, storage: true, schema }] },
    })
  const root = repository(t, {
    'flux/all.yaml': [kustomization('bare', 'app'), kustomization('placed', 'app', { targetNamespace: 'default' })],
    'flux/argo.yaml': application('argo', { path: 'app' }),
    'app/a.yaml': [
      deployment,
      object('rbac.authorization.k8s.io/v1', 'Role', 'role'),
      object('rbac.authorization.k8s.io/v1', 'ClusterRole', 'cluster-role'),
      ...[definition('Lamp', 'Namespaced'), definition('Sun', 'Cluster')],
      ...[object('example.com/v1', 'Lamp', 'lamp'), object('example.com/v1', 'Sun', 'sun')],
    ],
  })
  t.has(troupe(root, 'check flux --steps validate'), {
    statuses: { bare: 'failed', placed: 'passed', argo: 'passed' },
    found: ['refused lamp', 'refused role', 'refused web'],
  })
})

t.test('--base upgrades an application whose root was moved, or whose objects outlive its old name', options, async (t) => {
  const names = ['kept', 'orphaned', 'pruned']
  const declared = (suffix) => [
    kustomization('kept', 'kept'),
    kustomization(`orphaned${suffix}`, 'orphaned', { prune: false }),
    kustomization(`pruned${suffix}`, 'pruned'),
  ]
  const root = repository(t, { 'flux/all.yaml': declared(''), ...Object.fromEntries(names.map((one) => [`${one}/a.yaml`, named(one)])) })
  git(root, 'mv', 'flux', 'cluster')
  write(root, { 'cluster/all.yaml': declared('-2') })
  for (const one of names) write(root, { [`${one}/a.yaml`]: named(one).replaceAll(`app: ${one}`, 'app: other') })
  const { found, statuses } = troupe(root, 'check . --base HEAD')
  t.strictSame(found, ['upgrade-refused kept', 'upgrade-refused orphaned'])
  t.strictSame(statuses, { kept: 'failed', 'orphaned-2': 'failed', 'pruned-2': 'passed', pruned: 'removed' })
})

t.test('a usage error removes the earlier report, and no report replaces an input', options, async (t) => {
  const inputs = { 'app/a.yaml': deployment, 'app/values.json': '{}' }
  const root = repository(t, { 'flux/all.yaml': kustomization('web', 'app'), ...inputs })
  for (const line of ['check . --seeds x --junit=old.xml', 'check . --junit old.xml --typo']) {
    write(root, { 'old.xml': '<testsuites/>' })
    t.strictSame([troupe(root, line).status, existsSync(join(root, 'old.xml'))], [2, false], line)
  }
  for (const line of ['check flux --junit app/a.yaml', 'check . --sarif app/values.json'])
    t.match(troupe(root, line).stderr, 'it is a manifest or another input')
  t.equal(troupe(root, 'check . --typo --junit app/a.yaml').status, 2)
  for (const [file, text] of Object.entries(inputs)) t.equal(readFileSync(join(root, file), 'utf8'), text)
  for (const time of ['first', 'second']) t.equal(troupe(root, 'check . --exclude out.json --sarif out.json').status, 0, time)
  t.match(troupe(root, 'check . --api-versions not:valid'), { status: 2, stderr: 'must be GROUP/VERSION' })
})
