/** The rules that the check takes from Argo CD. test/oracle/gitops/ compares them with its real controllers. */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are variables of Argo CD
import t from 'tap'
import { claim, job, marked } from '../../oracle/gitops/argo/draft.js'
import { application, configMap, echoChart, follow, object, repository, repoURL } from './gitops-samples.js'
import { checkChange } from './pull-requests.js'
import { needs } from './samples.js'

const options = { skip: needs('helm').skip || needs('kubectl').skip }
t.setTimeout(900_000)

const declared = (syncOptions = [], more = {}, source = {}) => ({
  'argo/web.yaml': application('web', { path: 'web', ...source }, { syncPolicy: { automated: { prune: true }, syncOptions }, ...more }),
})

function web({ app = 'web', pod = {}, container = {}, ...spec } = {}) {
  const template = { metadata: { labels: { app } }, spec: { containers: [{ name: 'main', image: 'web:1', ...container }], ...pod } }
  return object('apps/v1', 'Deployment', 'web', undefined, { spec: { selector: { matchLabels: { app } }, template, ...spec } })
}

const annotated = (one, annotations) => ({ ...one, metadata: { ...one.metadata, annotations } })
const withOption = (one, option) => annotated(one, { 'argocd.argoproj.io/sync-options': option })
const inWave = (one, wave) => annotated(one, { 'argocd.argoproj.io/sync-wave': String(wave) })
const mounting = { strategy: { type: 'Recreate' }, pod: { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] } }

/** The rules that the upgrade from one list of objects to another breaks. */
async function rulesOf(t, syncOptions, before, after) {
  const { found } = await checkChange(t, { ...declared(syncOptions), 'web/a.yaml': before }, { 'web/a.yaml': after })
  return [...new Set(found.map((line) => line.split(' ')[0]))]
}

/** The names of the objects that the Application builds, or why it builds none. */
async function built(t, files, name = 'web') {
  const { objects, problem } = (await follow(repository(t, files)))[`application/argocd/${name}`]
  return problem ?? objects.map(({ metadata, data }) => data?.values ?? metadata.name).join()
}

t.test('objects are applied on the client side, unless an option says otherwise', options, async (t) => {
  const recreate = web({ strategy: { type: 'Recreate' }, container: { env: ['1', '2'].map((value) => ({ name: 'A', value })) } })
  t.same(await rulesOf(t, [], web(), recreate), [])
  t.ok((await rulesOf(t, ['ServerSideApply=true'], web(), recreate)).includes('refused'))
  const probing = (handler) => web({ container: { livenessProbe: { [handler]: { port: 80 } } } })
  t.same(await rulesOf(t, [], probing('httpGet'), probing('tcpSocket')), [], 'what the last apply had is removed')
  t.same(await rulesOf(t, [], web(), web({ replica: 2 })), ['refused'], 'an unknown field is never deployed')
  const large = configMap('large', { text: 'x'.repeat(300_000) })
  t.same(await rulesOf(t, [], configMap('a', {}), large), ['refused'], 'the annotation with the last apply is too long')
  t.same(await rulesOf(t, [], configMap('a', {}), withOption(large, 'ServerSideApply=true')), [])
  t.same(await rulesOf(t, ['Replace=true'], [claim('data'), web(mounting)], [claim('data'), web({ ...mounting, minReadySeconds: 1 })]), [
    'upgrade-refused',
  ])
})

t.test('only an annotation forces a refused change', options, async (t) => {
  t.same(await rulesOf(t, ['Force=true', 'Replace=true'], web(), web({ app: 'other' })), ['upgrade-refused'])
  t.same(await rulesOf(t, [], web(), withOption(web({ app: 'other' }), 'Force=true')), [])
  const forced = withOption(web({ app: 'other' }), 'Force=true')
  const service = object('v1', 'Service', 'web', undefined, { spec: { selector: { app: 'other' }, ports: [{ port: 80 }] } })
  const { timelines } = await checkChange(t, { ...declared(), 'web/a.yaml': web() }, { 'web/a.yaml': [forced, service] })
  t.equal(timelines.at(-1).pods.length, 2, 'the upgrade goes on with the new Deployment')
  const mounted = (className) => [withOption(claim('data', { storageClassName: className }), 'Force=true'), web(mounting)]
  t.ok((await rulesOf(t, [], mounted('slow'), mounted('fast'))).includes('upgrade-refused'), 'a claim that is in use cannot be deleted')
  const replaced = withOption(web({ app: 'other' }), 'Force=true,Replace=true')
  t.same(await rulesOf(t, ['ServerSideApply=true'], web(), replaced), ['upgrade-refused'], 'the comparison on the server fails first')
  const ignoring = declared([], { ignoreDifferences: [{ kind: 'Deployment', jsonPointers: ['/spec/selector'] }] })
  t.match(await checkChange(t, { ...ignoring, 'web/a.yaml': web() }, { 'web/a.yaml': web({ app: 'other' }) }), { outcome: 'inconclusive' })
})

t.test("only Argo CD's own option keeps an object from pruning", options, async (t) => {
  const stays = configMap('stays', {})
  const old = [
    stays,
    withOption(configMap('kept', {}), 'Prune=false'),
    annotated(configMap('helm', {}), { 'helm.sh/resource-policy': 'keep' }),
  ]
  const objectsWith = async (files) =>
    (await checkChange(t, { ...declared(), 'web/a.yaml': old }, { ...files, 'web/a.yaml': stays })).objects
  t.same(await objectsWith({}), ['ConfigMap shop/kept', 'ConfigMap shop/stays'])
  const keeping = declared(['Prune=false'])
  t.equal((await checkChange(t, { ...keeping, 'web/a.yaml': old }, { 'web/a.yaml': stays })).objects.length, 3)
  const atOnce = await checkChange(t, { ...declared(), 'web/a.yaml': old }, { ...keeping, 'web/a.yaml': stays })
  t.match(atOnce, { outcome: 'inconclusive', said: 'ConfigMap shop/helm may be pruned before' })
})

t.test('a wave that is not the last must become healthy', options, async (t) => {
  const fields = { provisioner: 'ebs.csi.aws.com', volumeBindingMode: 'WaitForFirstConsumer' }
  const storage = (wave) => [
    inWave(object('storage.k8s.io/v1', 'StorageClass', 'disk', undefined, fields), -2),
    inWave(claim('data', { storageClassName: 'disk' }), wave),
  ]
  t.same(await rulesOf(t, [], configMap('a', {}), [...storage(-1), web(mounting)]), ['sync-failed'])
  t.same(await rulesOf(t, [], configMap('a', {}), [...storage(0), web(mounting)]), [])
  const scaler = object('autoscaling/v2', 'HorizontalPodAutoscaler', 'web', undefined, {
    spec: { scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' }, maxReplicas: 2 },
  })
  t.ok((await rulesOf(t, [], configMap('a', {}), [scaler, inWave(web(), 1)])).includes('sync-failed'))
  const before = [claim('data'), web(mounting)]
  t.same(
    await rulesOf(t, [], before, inWave(web({ strategy: mounting.strategy }), 1)),
    ['sync-failed'],
    'a claim is pruned before its user changes',
  )
  t.same(await rulesOf(t, ['PruneLast=true'], before, inWave(web({ strategy: mounting.strategy }), 1)), [])
})

t.test('the builder is chosen as the repo server does', options, async (t) => {
  const overlay = {
    'web/kustomization.yaml': { resources: ['../base'], namePrefix: 'p-' },
    'base/kustomization.yaml': { resources: ['a.yaml'] },
    'base/a.yaml': configMap('a', {}),
  }
  t.equal(await built(t, { ...overlay, ...declared([], {}, { directory: { recurse: false } }) }), 'p-a')
  t.equal(await built(t, { ...overlay, ...echoChart('web'), ...declared() }), 'p-a')
  const override = { helm: { parameters: [{ name: 'a', value: '$ARGOCD_APP_NAME${OTHER}' }] } }
  t.equal(
    await built(t, { ...echoChart('web'), ...declared(), 'web/.argocd-source-web.yaml': override }),
    'web default default default shop',
  )
  t.match(
    await built(t, { ...echoChart('web'), ...declared([], {}, { helm: { releaseName: 'a' }, directory: { recurse: true } }) }),
    'both helm and directory',
  )
  const plain = { ...declared(), 'web/a.yaml': configMap('a', {}) }
  t.equal(await built(t, { ...plain, 'web/values.yaml': 'a: [\n' }), 'a')
  t.match(await built(t, { ...plain, 'web/package.json': '{}' }), 'package.json')
  const outside = { ...declared(), 'web/kustomization.yaml': { resources: ['../a.yaml'] }, 'a.yaml': configMap('a', {}) }
  t.match(await built(t, outside), 'LoadRestrictionsNone')
  t.equal(await built(t, { ...outside, 'values.yaml': 'kustomize.buildOptions: --load-restrictor LoadRestrictionsNone\n' }), 'a')
})

t.test('the options for kustomize', options, async (t) => {
  const files = { 'web/kustomization.yaml': { resources: ['a.yaml'], commonAnnotations: { owner: 'a' } }, 'web/a.yaml': configMap('a', {}) }
  const withOptions = (kustomize) => ({ ...files, ...declared([], {}, { kustomize }) })
  const { objects } = (await follow(repository(t, withOptions({ commonLabels: { app: '${ARGOCD_APP_NAME}' } }))))['application/argocd/web']
  t.same(objects[0].metadata.labels, { app: 'web' })
  t.match(await built(t, withOptions({ commonAnnotations: { owner: 'b' } })), 'forceCommonAnnotations is not set')
  t.equal(await built(t, withOptions({ components: ['../none'], ignoreMissingComponents: true })), 'a')
})

t.test('the destination and the project must permit the objects', options, async (t) => {
  const files = { 'web/a.yaml': [configMap('a', {}, ''), object('rbac.authorization.k8s.io/v1', 'ClusterRole', 'a')] }
  const permissive = {
    sourceRepos: [repoURL],
    destinations: [{ server: '*', namespace: 'sh*' }],
    clusterResourceWhitelist: [{ group: '*', kind: '*' }],
  }
  const inProject = (spec, project = 'team') =>
    built(t, {
      ...files,
      ...declared([], { project }),
      'argo/team.yaml': object('argoproj.io/v1alpha1', 'AppProject', 'team', 'argocd', { spec: { ...permissive, ...spec } }),
    })
  t.equal(await inProject({}), 'a,a')
  t.match(await inProject({ sourceRepos: ['http://*'] }), 'sourceRepos of AppProject argocd/team do not permit')
  t.match(await inProject({ destinations: [{ server: '*', namespace: '!shop' }] }), 'does not permit its destination')
  t.match(await inProject({ clusterResourceWhitelist: [] }), 'does not permit ClusterRole a')
  t.match(await inProject({ namespaceResourceBlacklist: [{ group: '', kind: 'Config*' }] }), 'does not permit ConfigMap a')
  t.match(await inProject({}, 'taem'), 'Did you mean team?')
  t.match(await built(t, { ...files, ...declared([], { destination: { namespace: 'shop' } }) }), 'either a server or a name')
  t.same((await checkChange(t, { ...files, ...declared([], { destination: { name: 'in-cluster' } }) })).found, ['refused web/a.yaml:6'])
  const syncPolicy = {
    syncOptions: ['CreateNamespace=true'],
    managedNamespaceMetadata: { labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } },
  }
  t.match(await checkChange(t, { 'web/a.yaml': web(), ...declared([], { syncPolicy }) }), {
    outcome: 'failed',
    said: 'the API server refuses its pods',
  })
})

t.test('an ApplicationSet refuses what its controller does', options, async (t) => {
  const generated = async (spec, name) => {
    const template = { metadata: { name }, spec: application('', { path: 'apps/a' }).spec }
    const set = object('argoproj.io/v1alpha1', 'ApplicationSet', 'all', 'argocd', { spec: { template, ...spec } })
    const root = repository(t, { 'argo/set.yaml': set, 'apps/a/a.yaml': configMap('a', {}), 'apps/a/patches/b.txt': '' })
    const { objects, problem } = (await follow(root))['applicationset/argocd/all']
    return problem ?? objects.map(({ metadata }) => metadata.name).join()
  }
  const listing = (...elements) => ({ generators: [{ list: { elements } }] })
  t.match(await generated(listing({ name: 'a', size: 1 }), '{{name}}'), 'must be strings')
  t.match(await generated(listing({ name: 'a' }, { name: 'a' }), '{{name}}'), 'two Applications named a')
  t.match(await generated(listing({ name: 'a' }), '{{nmae}}'), 'invalid name')
  const strict = { ...listing({ name: 'a', in: { ner: '' } }), goTemplate: true, goTemplateOptions: ['missingkey=error'] }
  t.match(await generated(strict, '{{ .in.other | default "b" }}'), 'no entry for key other')
  t.equal(await generated(strict, '{{ if hasKey . "x" }}{{ .x }}{{ end }}{{ $.name }}{{ .in.ner | default ".b.c" }}'), 'a.b.c')
  t.equal(await generated({ generators: [{ git: { repoURL, directories: [{ path: 'apps/**' }] } }] }, '{{path.basename}}'), 'a')
})

t.test('what the check does not model makes the application inconclusive, and is named', options, async (t) => {
  const base = { ...declared(), 'web/a.yaml': configMap('a', {}) }
  const watching = annotated(declared()['argo/web.yaml'], { 'argocd.argoproj.io/manifest-generate-paths': 'b.yaml' })
  const changes = {
    'spec.source.tagPrefix': declared([], {}, { tagPrefix: 'web/' }),
    'spec.syncPolicy.automated.purne (unknown)': declared([], { syncPolicy: { automated: { purne: true } } }),
    'the sync option Prune=confirm': declared(['Prune=confirm']),
    'argocd.argoproj.io/hook=Presync (unknown) of Job shop/task': { 'web/b.yaml': marked(job('task'), { hook: 'Presync' }) },
    '"web/a.yaml", which is outside its manifest-generate-paths': { 'argo/web.yaml': watching },
  }
  for (const [said, change] of Object.entries(changes)) t.match(await checkChange(t, base, change), { outcome: 'inconclusive', said }, said)
})

t.test('a chart may write a key twice with one value', options, async (t) => {
  const chart = (value) => ({
    'web/Chart.yaml': 'apiVersion: v2\nname: web\nversion: 1.0.0\n',
    'web/templates/web.yaml': JSON.stringify(web()),
    'web/templates/a.yaml': `apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata:\n  a: one\n  a: ${value}\n`,
  })
  const before = { ...declared(), ...chart('one'), 'web/templates/a.yaml': '' }
  t.match(await checkChange(t, before, chart('one')), { outcome: 'passed' })
  t.match(await checkChange(t, before, chart('other')), { outcome: 'failed', found: [/^duplicate-key/] })
})
