/** Changes to the files of an Application's source, and to the options with which Argo CD builds them. */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are variables of Argo CD
import { configMap } from './draft.js'

const charts = ['helm', 'chart']
const local = ['directory', 'kustomize', 'helm']
const brokenYaml = 'apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: more\n data: [\n'
const withHelm = (options) => ({ for: charts, after: (draft, random) => (draft.source.helm = options(random, draft)) })
const withKustomize = (options, before?) => ({
  for: ['kustomize'],
  before,
  after: (draft, random) => (draft.source.kustomize = options(random, draft)),
})

export const sourceChanges = {
  'missing-path': { for: local, after: ({ source }) => (source.path = 'wbe') },
  'absolute-path': { for: local, after: ({ source }, random) => (source.path = random.pick(['/web', './web/'])) },
  'broken-yaml': { after: ({ objects }) => (objects.more = brokenYaml) },
  'other-file': {
    for: ['directory'],
    after: ({ inFolder }, random) =>
      Object.assign(
        inFolder,
        random.pick([
          { 'values.yaml': 'a: 1\n' },
          { 'package.json': '{"name": "web"}' },
          { 'notes.yaml': 'a: [\n' },
          { 'a.yaml': 'kind: Note\n' },
        ]),
      ),
  },
  'skipped-file': { for: ['directory'], after: ({ objects }) => (objects.more = `# +argocd:skip-file-rendering\n${brokenYaml}`) },
  subfolder: {
    for: ['directory'],
    after({ inFolder, source }, random) {
      inFolder['sub/more.yaml'] = configMap('more')
      source.directory = random.pick([
        { recurse: true },
        { recurse: false },
        { recurse: true, exclude: 'sub/*' },
        { recurse: true, exclude: '*re.yaml' },
      ])
    },
  },
  include: { for: ['directory'], after: ({ source }) => (source.directory = { include: '{web,service,settings,migrate}.yaml' }) },
  'empty-options': {
    for: ['kustomize', 'helm'],
    after({ source, objects }, random) {
      Object.assign(
        source,
        random.pick([{ directory: { recurse: false } }, { directory: {} }, { helm: { valueFiles: [] } }, { kustomize: {} }]),
      )
      objects.more = configMap('more')
    },
  },
  'two-builders': {
    for: ['helm'],
    after: ({ source }) => Object.assign(source, { helm: { releaseName: 'web' }, directory: { recurse: true } }),
  },
  'chart-and-kustomization': {
    for: ['kustomize'],
    after: ({ inFolder }) => (inFolder['Chart.yaml'] = { apiVersion: 'v2', name: 'web', version: '1.0.0' }),
  },
  'override-file': {
    for: ['helm'],
    after({ inFolder, id }, random) {
      const file = random.pick(['.argocd-source.yaml', `.argocd-source-${id}.yaml`, '.argocd-source-other.yaml'])
      inFolder[file] = { helm: { parameters: [{ name: 'name', value: random.pick(['override', 'In_Valid']) }] } }
    },
  },
  'missing-resource': { for: ['kustomize'], after: ({ kustomization }) => (kustomization.resources = ['web.yaml', 'gone.yaml']) },
  'kustomization-field': {
    for: ['kustomize'],
    after: ({ kustomization }, random) => (kustomization[random.pick(['namePrefix', 'namePerfix'])] = 'a-'),
  },
  'file-outside-folder': {
    for: ['kustomize'],
    isUnsupported: true,
    after({ kustomization, files }) {
      files['shared/settings.env'] = 'a=1\n'
      kustomization.configMapGenerator = [{ name: 'shared', envs: ['../shared/settings.env'] }]
    },
  },
  'kustomize-names': withKustomize((random) => ({ [random.pick(['namePrefix', 'nameSuffix'])]: random.pick(['x', 'X']) })),
  'kustomize-labels': withKustomize((random) => ({
    commonLabels: { owner: random.pick(['team', '${ARGOCD_APP_NAME}']) },
    labelWithoutSelector: random.below(3) > 0,
  })),
  'kustomize-annotations': withKustomize(
    (random) => ({ commonAnnotations: { [random.pick(['owner', 'other'])]: 'b' }, forceCommonAnnotations: random.below(2) === 0 }),
    ({ kustomization }) => (kustomization.commonAnnotations = { owner: 'a' }),
  ),
  'kustomize-images': withKustomize((random) => ({ images: [random.pick(['web:2', 'web=other:${ARGOCD_APP_REVISION_SHORT}'])] })),
  'kustomize-replicas': withKustomize((random) => ({ replicas: [{ name: random.pick(['web', 'wbe']), count: 3 }] })),
  'kustomize-patches': withKustomize((random) => ({
    patches: [
      {
        target: { kind: 'ConfigMap', name: 'spare' },
        patch: `[{op: replace, path: ${random.pick(['/metadata/name', '/spec/none'])}, value: patched}]`,
      },
    ],
  })),
  'kustomize-components': withKustomize((random, { files }) => {
    files['extra/kustomization.yaml'] = { apiVersion: 'kustomize.config.k8s.io/v1alpha1', kind: 'Component', resources: ['more.yaml'] }
    files['extra/more.yaml'] = configMap('more')
    return { components: ['../extra', ...(random.below(3) > 0 ? ['../none'] : [])], ignoreMissingComponents: random.below(2) === 0 }
  }),
  'kustomize-version': { ...withKustomize(() => ({ version: 'v4.5.7' })), isUnsupported: true },
  'helm-values': withHelm((random) =>
    random.pick([
      { values: 'name: text' },
      { values: 'name: text', valuesObject: { name: 'object' } },
      { values: 'name: null' },
      { values: 'name: [' },
    ]),
  ),
  'helm-parameters': withHelm((random) => ({
    values: 'name: text',
    parameters: [
      {
        name: 'name',
        value: random.pick(['set', '$ARGOCD_APP_NAME', 'a${OTHER}b', '$ARGOCD_APP_PROJECT_NAME']),
        forceString: random.below(2) === 0,
      },
    ],
  })),
  'helm-value-files': withHelm((random, { inFolder }) => {
    Object.assign(inFolder, { 'a.yaml': { name: 'a' }, 'b.yaml': { name: 'b' } })
    return {
      valueFiles: random.pick([
        ['a.yaml', 'b.yaml'],
        ['a.yaml', 'b.yaml', 'a.yaml'],
        ['a.yaml', 'none.yaml'],
      ]),
      ignoreMissingValueFiles: random.below(2) === 0,
    }
  }),
  'helm-file-parameter': withHelm((random, { inFolder }) => {
    inFolder['name.txt'] = 'file'
    return { fileParameters: [{ name: 'name', path: random.pick(['name.txt', 'none.txt']) }] }
  }),
  'helm-schema': withHelm((random, { inFolder }) => {
    inFolder['values.schema.json'] = '{"required": ["other"]}'
    return { skipSchemaValidation: random.below(2) === 0 }
  }),
  'helm-release-name': withHelm((random, { objects }) => {
    objects.named = 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: "of-{{ .Release.Name }}"}\n'
    return { releaseName: random.pick(['shop', 'Shop']) }
  }),
  'helm-kube-version': withHelm((random, { objects }) => {
    objects.named = 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: "minor-{{ .Capabilities.KubeVersion.Minor }}"}\n'
    return { kubeVersion: random.pick(['1.30.0', 'v1.31.2']) }
  }),
  'helm-api-versions': { ...withHelm(() => ({ apiVersions: ['example.com/v1'] })), isUnsupported: true },
  'broken-template': {
    for: charts,
    after: ({ objects }, random) => (objects.more = random.pick(['{{ .Values.a.b }}', '{{ nothing }}', '{{ if }}'])),
  },
  'values-of-other-source': {
    for: ['chart'],
    after(draft, random) {
      draft.files['values/web.yaml'] = { name: 'referred' }
      draft.source.helm = { valueFiles: [random.pick(['$own/values/web.yaml', '$own/values/none.yaml', '$other/values/web.yaml'])] }
      draft.sources = [draft.source, { repoURL: draft.gitUrl, targetRevision: 'HEAD', ref: 'own' }]
    },
  },
  'second-source': {
    after(draft) {
      draft.files['extra/more.yaml'] = configMap('more')
      draft.sources = [draft.source, { repoURL: draft.gitUrl, targetRevision: 'main', path: 'extra' }]
    },
  },
  'missing-chart-version': { for: ['chart'], after: ({ source }, random) => (source.targetRevision = random.pick(['', '1.*'])) },
  'other-revision': { for: local, isUnsupported: true, after: ({ source }) => (source.targetRevision = 'v2') },
}
