/** Which objects the manifest check builds from Flux and Argo CD objects, and what it refuses to read, run or download. */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, symlinkSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import t from 'tap'
import {
  application,
  configMap,
  echoChart,
  follow,
  git,
  helmRelease,
  kustomization,
  object,
  repository,
  repoURL,
  write,
} from './gitops-samples.js'
import { budget, deployment, needs } from './samples.js'

const options = { skip: needs('helm').skip || needs('kubectl').skip, timeout: 300_000 }
const variable = (name) => `\${${name}}`
/**
 * Returns what the chart `echo` rendered: the values a, b, c and d, and then the namespace. If the build failed, it returns the problem.
 */
const echoOf = ({ objects, problem }) => problem ?? objects.find(({ data }) => data?.values)?.data.values
const namesOf = ({ objects, problem }) => problem ?? objects.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`).sort()
t.setTimeout(900_000)

t.test("each cluster's Kustomization applies its own namespace, patches and variables", options, async (t) => {
  const cluster = (name, count) => ({
    [`clusters/${name}/flux-system/kustomization.yaml`]: { resources: ['sync.yaml'] },
    [`clusters/${name}/flux-system/sync.yaml`]: kustomization('flux-system', `./clusters/${name}`),
    [`clusters/${name}/all.yaml`]: [
      kustomization('web', './apps/web', {
        targetNamespace: name,
        postBuild: { substitute: { tag: '2' }, substituteFrom: [{ kind: 'ConfigMap', name: 'settings' }] },
        patches: [{ target: { kind: 'Deployment' }, patch: `- {op: replace, path: /spec/replicas, value: "${variable('count')}"}` }],
      }),
      kustomization('settings', `./settings/${name}`),
    ],
    [`settings/${name}/a.yaml`]: configMap('settings', { count, tag: '1' }, 'flux-system'),
    [`settings/${name}/notes.yaml`]: 'not: a manifest\n',
  })
  const root = repository(t, {
    ...{ ...cluster('dev', '1'), ...cluster('prod', '3'), '.sourceignore': 'notes.yaml\n' },
    'apps/web/kustomization.yaml': { namespace: 'replaced', resources: ['../shared/web.yaml'] },
    'apps/shared/web.yaml': deployment.replace('image: web', `image: "web:${variable('tag')}"`),
    'archive/old.yaml': helmRelease('old', { chart: './none' }),
  })
  const found = await follow(root)
  const web = 'kustomization/flux-system/web'
  t.match(found[web].objects, [
    { metadata: { namespace: 'dev' }, spec: { replicas: 1, template: { spec: { containers: [{ image: 'web:2' }] } } } },
  ])
  t.has(found[`clusters/prod:${web}`].objects, [{ metadata: { namespace: 'prod' }, spec: { replicas: 3 } }])
  t.strictSame(found.skipped, ['archive/old.yaml', 'settings/dev/notes.yaml', 'settings/prod/notes.yaml'])
  t.equal(git(root, 'status', '--porcelain', '--ignored'), '')
})

t.test('a HelmRelease applies its layers of values, its release name and its post-renderers', options, async (t) => {
  const from = (name, more) => ({ kind: 'ConfigMap', name, ...more })
  const patch = '- {op: replace, path: /data/values, value: patched}'
  const found = await follow(
    repository(t, {
      ...echoChart('charts/echo'),
      'charts/only-b.yaml': 'b: file\n',
      'releases.yaml': [
        configMap('first', { 'values.yaml': 'a: first\nb: first\nc: first', one: 'target' }),
        configMap('second', { other: 'b: second\nc: second' }),
        helmRelease(
          'layers',
          { chart: './charts/echo' },
          {
            valuesFrom: [
              from('first'),
              from('second', { valuesKey: 'other' }),
              from('first', { valuesKey: 'one', targetPath: 'd' }),
              from('absent', { optional: true }),
            ],
            values: { c: 'inline' },
          },
        ),
        helmRelease('files', { chart: './charts/echo', valuesFiles: ['charts/only-b.yaml'] }, { targetNamespace: 'far' }),
        helmRelease(
          'patched',
          { chart: './charts/echo' },
          { postRenderers: [{ kustomize: { patches: [{ target: { kind: 'ConfigMap' }, patch }] } }] },
        ),
        helmRelease('keyless', { chart: './charts/echo' }, { valuesFrom: [from('second')] }),
      ],
    }),
  )
  t.equal(echoOf(found['helmrelease/shop/layers']), 'first second inline target shop')
  t.equal(echoOf(found['helmrelease/shop/files']), 'file far', "valuesFiles replace the chart's defaults")
  t.strictSame(namesOf(found['helmrelease/shop/files']), ['far/far-files'])
  t.equal(echoOf(found['helmrelease/shop/patched']), 'patched')
  t.match(found['helmrelease/shop/keyless'].problem, 'lacks the key values.yaml')
})

t.test('Argo CD Applications and ApplicationSets are built from Helm, directory and kustomize sources', options, async (t) => {
  const helm = { valueFiles: ['/env.yaml'], values: 'b: inline\nc: inline', parameters: [{ name: 'c', value: 'x,$ARGOCD_APP_NAME' }] }
  const template = application('{{ .path.basename | upper | lower }}-set', { path: '{{ .path.path }}' })
  const generators = [{ git: { repoURL, directories: [{ path: 'teams/*' }] } }]
  const found = await follow(
    repository(t, {
      ...echoChart('echo'),
      'env.yaml': 'a: file\nb: file\n',
      'teams/red/a.yaml': configMap('red', {}),
      'teams/red/deep/b.yaml': configMap('deep', {}),
      'teams/red/deep/c.yaml': configMap('dropped', {}),
      'teams/blue/kustomization.yaml': {
        helmGlobals: { chartHome: '../..' },
        helmCharts: [{ name: 'echo', valuesInline: { a: 'inflated' } }],
      },
      'argo-values.yaml': { 'kustomize.buildOptions': '--enable-helm' },
      'argo/all.yaml': [
        application('chart', { path: 'echo', helm }),
        application(
          'refs',
          {},
          {
            sources: [
              { repoURL, path: 'echo', helm: { valueFiles: ['$own/env.yaml'] } },
              { repoURL, ref: 'own' },
            ],
          },
        ),
        application('deep', { path: 'teams/red', directory: { recurse: true, exclude: '{*c.yaml,none}' } }),
        application('prefixed', { path: 'teams/blue', kustomize: { namePrefix: 'x-' } }),
        object('argoproj.io/v1alpha1', 'ApplicationSet', 'teams', 'argocd', { spec: { goTemplate: true, generators, template } }),
      ],
    }),
  )
  t.equal(echoOf(found['application/argocd/chart']), 'file inline x,chart default shop')
  t.equal(echoOf(found['application/argocd/refs']), 'file file default default shop')
  t.strictSame(namesOf(found['application/argocd/deep']), ['shop/deep', 'shop/red'])
  t.strictSame(namesOf(found['application/argocd/red-set']), ['shop/red'])
  t.strictSame(namesOf(found['application/argocd/prefixed']), ['shop/x-release-name'])
  t.match(echoOf(found['application/argocd/blue-set']), /^inflated default/)
})

t.test('generated namespaces and non-Flux variables are kept, and a foreign repository is not guessed', options, async (t) => {
  const patch = `- {op: replace, path: /data/values, value: "${variable('OWN')}"}`
  const values = { a: variable('DOMAIN'), b: variable('__data.fields["x"]') }
  const root = repository(t, {
    ...echoChart('echo'),
    'patched/a.yaml': configMap('a', { values: '' }),
    'generated/kustomization.yaml': {
      configMapGenerator: [{ name: 'a', namespace: 'far', literals: ['a=b'], options: { disableNameSuffixHash: true } }],
    },
    'empty/kustomization.yaml': { resources: [] },
    'flux/all.yaml': [
      kustomization('patched', 'patched', {
        patches: [{ target: { kind: 'ConfigMap' }, patch }],
        postBuild: { substitute: { OWN: 'own' } },
      }),
      ...['generated', 'empty'].map((name) => kustomization(name, name)),
      helmRelease('echo', { chart: 'echo' }, { values }),
      ...[application('own', { path: 'patched' }), application('foreign', { repoURL: 'http://127.0.0.1:1/other.git', path: '.' })],
    ],
  })
  git(root, 'remote', 'remove', 'origin')
  const found = await follow(root)
  t.equal(echoOf(found['kustomization/flux-system/patched']), 'own')
  t.strictSame(namesOf(found['kustomization/flux-system/generated']), ['far/a'])
  t.strictSame(namesOf(found['kustomization/flux-system/empty']), [])
  t.equal(echoOf(found['helmrelease/shop/echo']), `unknown-domain ${values.b} default default shop`)
  t.match(found['application/argocd/foreign'].problem, 'cannot be downloaded')
})

t.test('a chart of Applications is rendered with its defaults, unless an Application installs it', options, async (t) => {
  const root = repository(t, {
    'apps/Chart.yaml': 'apiVersion: v2\nname: apps\nversion: 1.0.0\n',
    'apps/values.yaml': 'name: first\n',
    'apps/templates/a.yaml': application('{{ .Values.name }}', { path: 'web' }),
    'web/a.yaml': configMap('web', {}),
  })
  const applications = async () => Object.keys(await follow(root)).filter((name) => name.startsWith('application/'))
  t.strictSame(await applications(), ['application/argocd/first'])
  write(root, {
    'root.yaml': application(
      'root',
      { path: 'apps', helm: { values: 'name: second' } },
      { destination: { name: 'in-cluster', namespace: 'argocd' } },
    ),
  })
  t.strictSame(await applications(), ['application/argocd/root', 'application/argocd/second'])
})

t.test("an application's dependencies are only those objects of other applications that it needs", options, async (t) => {
  const definition = (kind) =>
    object('apiextensions.k8s.io/v1', 'CustomResourceDefinition', `${kind}s.example.com`, undefined, {
      spec: { group: 'example.com', names: { kind } },
    })
  const found = await follow(
    repository(t, {
      ...echoChart('operator'),
      'operator/crds/all.yaml': [definition('Cart'), definition('Basket')],
      'flux/all.yaml': [
        kustomization('web', 'web', { targetNamespace: 'shop', dependsOn: [{ name: 'infra' }] }),
        kustomization('infra', 'infra'),
        kustomization('policy', 'policy', { targetNamespace: 'shop' }),
      ],
      'web/all.yaml': [
        deployment.replace('image: web', 'image: web, envFrom: [{configMapRef: {name: env}}]'),
        object('example.com/v1', 'Cart', 'a'),
      ],
      'policy/all.yaml': [budget, budget.replaceAll('web', 'other')],
      'infra/all.yaml': [
        ...[
          object('v1', 'Node', 'labelled'),
          object('v1', 'Namespace', 'shop'),
          object('v1', 'Namespace', 'far'),
          helmRelease('operator', { chart: 'operator' }),
        ],
        ...[configMap('env', {}), configMap('env', {}, 'far'), configMap('unused', {})],
      ],
    }),
  )
  const expected = ['ConfigMap env', 'CustomResourceDefinition Carts.example.com', 'Namespace shop', 'PodDisruptionBudget web']
  t.strictSame(found['kustomization/flux-system/web'].dependencies, expected)
})

t.test('nothing outside the repository is read, and no plugin runs', options, async (t) => {
  const root = repository(t, { ...echoChart('echo'), ...echoChart('linked'), 'fine/a.yaml': configMap('fine', {}) })
  const [secret, mark] = [join(root, '../outside/secret.yaml'), join(root, '../ran')]
  write(root, {
    '../outside/secret.yaml': configMap('leaked', { values: 'leaked' }),
    '../outside/kustomization.yaml': { resources: ['secret.yaml'] },
  })
  const function_ = { 'config.kubernetes.io/function': `exec: {path: /bin/touch, args: [${mark}]}` }
  const kustomizations = {
    file: { resources: ['../../outside/secret.yaml'] },
    base: { Resources: ['../../outside'] },
    absolute: { resources: [secret] },
    url: { resources: [`file://${join(root, '../outside')}`] },
    generator: { configMapGenerator: [{ name: 'a', files: [`values=${secret}`] }] },
    inline: { transformers: [`apiVersion: builtin\nkind: PatchTransformer\nmetadata: {name: a}\npath: ${secret}\n`] },
    values: { helmGlobals: { chartHome: '..' }, helmCharts: [{ name: 'echo', valuesFile: secret }] },
    plugin: { generators: ['plugin.yaml'] },
  }
  write(root, {
    ...Object.fromEntries(Object.entries(kustomizations).map(([name, fields]) => [`${name}/kustomization.yaml`, fields])),
    'plugin/plugin.yaml': { apiVersion: 'example.com/v1', kind: 'Run', metadata: { name: 'a', annotations: function_ } },
    'link/a.yaml': configMap('a', {}),
    'flux/all.yaml': [
      ...[...Object.keys(kustomizations), 'link', 'fine'].map((name) => kustomization(name, name)),
      kustomization('path', '../outside'),
      helmRelease('linked', { chart: 'linked' }),
      application('values', { path: 'echo', helm: { valueFiles: ['../../outside/secret.yaml'] } }),
      application('plugin', { path: 'fine', plugin: { name: 'run' } }),
      application('local', { repoURL: `file://${join(root, '../outside')}`, path: 'none' }),
    ],
  })
  for (const folder of ['link', 'linked/templates']) symlinkSync(secret, join(root, folder, 'secret.yaml'))
  const found = await follow(join(root, 'flux'))
  const built = Object.keys(found).filter((name) => found[name].objects?.length > 0)
  t.strictSame(built, ['flux', 'kustomization/flux-system/fine'])
  t.equal(Object.values(found).filter(({ problem }) => problem).length, 14)
  t.notMatch(JSON.stringify(found), 'leaked')
  t.notOk(existsSync(mark))
})

t.test('a chart is downloaded once, and an offline check uses only the cache', options, async (t) => {
  const requests = []
  const server = createServer((request, response) => {
    requests.push(request.url)
    const file = join(root, '../served', request.url)
    response.writeHead(existsSync(file) ? 200 : 404).end(existsSync(file) ? readFileSync(file) : '')
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close())
  const url = `http://127.0.0.1:${server.address().port}`
  const sourceRef = { kind: 'HelmRepository', name: 'charts' }
  const root = repository(t, {
    ...echoChart('../source'),
    'wrapper/Chart.yaml': `apiVersion: v2\nname: wrapper\nversion: 1.0.0\ndependencies: [{name: echo, version: 1.0.0, repository: "${url}"}]`,
    'sources/charts.yaml': object('source.toolkit.fluxcd.io/v1', 'HelmRepository', 'charts', 'shop', { spec: { url } }),
    'remote/kustomization.yaml': { resources: [`${url}/remote.yaml`] },
    'flux/all.yaml': [
      helmRelease('pinned', { chart: 'echo', version: '1.0.0', sourceRef }),
      helmRelease('absent', { chart: 'echo', version: '2.0.0', sourceRef }),
      helmRelease('wrapper', { chart: 'wrapper' }, { values: { echo: { a: 'wrapped' } } }),
      kustomization('remote', 'remote'),
    ],
  })
  write(root, { '../served/remote.yaml': configMap('remote', { values: 'remote' }) })
  for (const args of [
    ['package', '../source'],
    ['repo', 'index', '.'],
  ])
    execFileSync('helm', args, { cwd: join(root, '../served') })
  const echoes = async (offline) => {
    const found = await follow(join(root, 'flux'), { offline })
    return [
      ...['pinned', 'wrapper', 'absent'].map((name) => found[`helmrelease/shop/${name}`]),
      found['kustomization/flux-system/remote'],
    ].map(echoOf)
  }
  t.match(await echoes(true), [/offline/, /offline/, /offline/, /offline/])
  t.strictSame(requests, [])
  t.match(await echoes(false), [/^default/, /^wrapped/, /version "2.0.0" not found/, /^remote$/])
  await echoes(false)
  t.equal(requests.filter((path) => path.endsWith('.tgz')).length, 1)
  const before = requests.length
  t.match(await echoes(true), [/^default/, /^wrapped/, /offline/, /offline/])
  t.equal(requests.length, before)
})
