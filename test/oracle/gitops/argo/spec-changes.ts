/** Changes to an Application's destination and project, and to an ApplicationSet. */
import { configMap, object } from './draft.js'

const local = ['directory', 'kustomize', 'helm']

function inProject(draft) {
  const destinations = [{ server: 'https://kubernetes.default.svc', namespace: `${draft.id}*` }]
  draft.project = { sourceRepos: ['*'], destinations, clusterResourceWhitelist: [{ group: '', kind: 'Namespace' }] }
}

/** One Application for each element, each in a namespace of its own. */
function asSet(draft, goTemplate: boolean) {
  const name = `${draft.id}-{{${goTemplate ? '.' : ''}stage}}`
  draft.set = { goTemplate, generators: [{ list: { elements: [{ stage: 'a' }] } }] }
  draft.metadata.name = draft.spec.destination.namespace = name
}

const inAnySet = (draft, random) => asSet(draft, random.below(2) === 0)
const elementsOf = (draft) => draft.set.generators[0].list.elements

function setOfFolders(draft) {
  draft.set = { generators: [{ git: { repoURL: draft.gitUrl, revision: 'HEAD', directories: [{ path: 'we*' }] } }] }
  draft.metadata.name = draft.spec.destination.namespace = `${draft.id}-{{path.basename}}`
  draft.source.path = '{{path}}'
}

export const specChanges = {
  'other-namespace': {
    after({ spec, id }, random) {
      spec.destination.namespace = `${id}-new`
      if (random.below(2)) spec.syncPolicy.syncOptions.shift()
    },
  },
  'namespace-of-object': {
    after({ objects, id }, random) {
      objects.spare.metadata.namespace = `${id}-new`
      if (random.below(2)) objects.namespace = object('v1', 'Namespace', `${id}-new`)
    },
  },
  'no-namespace': { after: ({ spec }) => delete spec.destination.namespace },
  'server-and-name': {
    after: ({ spec }) => Object.assign(spec.destination, { name: 'in-cluster', server: 'https://kubernetes.default.svc' }),
  },
  'namespace-labels': {
    after({ spec, objects }, random) {
      spec.syncPolicy.managedNamespaceMetadata = {
        labels: { 'pod-security.kubernetes.io/enforce': random.pick(['baseline', 'restricted']) },
      }
      objects.web.spec.template.spec.containers[0].image = 'web:2'
    },
  },
  'start-pruning': {
    isUnsupported: true,
    after({ spec, objects }, random) {
      spec.syncPolicy.automated = { prune: random.below(2) === 0, selfHeal: false, allowEmpty: true }
      delete objects.spare
    },
  },
  'ignored-difference': {
    after({ spec, objects }) {
      spec.ignoreDifferences = [{ group: 'apps', kind: 'Deployment', jsonPointers: ['/spec/replicas'] }]
      spec.syncPolicy.syncOptions.push('RespectIgnoreDifferences=true')
      objects.more = configMap('more')
    },
  },
  'unknown-application-field': { isUnsupported: true, after: ({ spec }) => (spec.syncPolicy.automated.purne = true) },
  'misspelled-project': { after: ({ spec }) => (spec.project = 'defualt') },
  'project-sources': {
    before: inProject,
    after: ({ project, source }, random) =>
      (project.sourceRepos = random.pick([[source.repoURL], ['http://*/*/*'], ['http://*'], ['*', `!${source.repoURL}`]])),
  },
  'project-destinations': {
    before: inProject,
    after: ({ project, id }, random) =>
      (project.destinations = random.pick([
        [{ name: 'in-cluster', namespace: id }],
        [{ server: '*', namespace: 'other' }],
        [{ server: '*', namespace: '!kube-*' }],
      ])),
  },
  'project-kinds': {
    before: inProject,
    after({ project, objects, id }, random) {
      objects.role = object('rbac.authorization.k8s.io/v1', 'ClusterRole', id)
      const all = { clusterResourceWhitelist: [{ group: '*', kind: '*' }] }
      Object.assign(project, random.pick([{}, all, { ...all, namespaceResourceBlacklist: [{ group: 'rbac.*', kind: '*' }] }]))
    },
  },
  'project-window': {
    isUnsupported: true,
    before: inProject,
    after: ({ project }) => (project.syncWindows = [{ kind: 'allow', schedule: '* * * * *', duration: '1h', applications: ['*'] }]),
  },
  'set-element': { before: inAnySet, after: (draft, random) => elementsOf(draft).push({ stage: random.pick(['b', 'b', 'a', 'B']) }) },
  'set-number': { before: inAnySet, after: (draft) => elementsOf(draft).push({ stage: 'b', size: 2 }) },
  'set-removed-element': {
    before(draft, random) {
      inAnySet(draft, random)
      elementsOf(draft).push({ stage: 'b' })
    },
    after: (draft) => elementsOf(draft).pop(),
  },
  'set-missing-key': {
    before: (draft) => asSet(draft, true),
    after({ set, metadata }, random) {
      if (random.below(3) > 0) set.goTemplateOptions = ['missingkey=error']
      metadata.annotations = {
        note: random.pick(['{{ .size | default "1" }}', '{{ if hasKey . "size" }}{{ .size }}{{ end }}', '{{ .size }}']),
      }
    },
  },
  'set-patch': {
    isUnsupported: true,
    before: (draft) => asSet(draft, true),
    after({ set, objects }) {
      set.templatePatch = 'spec: {syncPolicy: {automated: {prune: {{ eq .stage "b" }} }}}'
      delete objects.spare
    },
  },
  'set-matrix': {
    before: inAnySet,
    after: ({ set }, random) =>
      (set.generators = [{ matrix: { generators: [...set.generators, ...(random.below(3) > 0 ? [{ clusters: {} }] : [])] } }]),
  },
  'set-folders': {
    for: ['directory'],
    before: setOfFolders,
    after({ set, files }, random) {
      Object.assign(files, { 'apps/one/more.yaml': configMap('more'), 'apps/one/patches/patch.yaml': 'kind: Deployment\n' })
      set.generators[0].git.directories.push({ path: random.pick(['apps/*', 'apps/**']) })
    },
  },
  'set-files': {
    for: local,
    before: inAnySet,
    after({ set, files, gitUrl }) {
      Object.assign(files, { 'stages/a/config.json': '{"stage": "a"}', 'stages/eu/b/config.json': '{"stage": "b"}' })
      set.generators = [{ git: { repoURL: gitUrl, revision: 'HEAD', files: [{ path: 'stages/**/config.json' }] } }]
    },
  },
  'set-merge': {
    isUnsupported: true,
    before: inAnySet,
    after: ({ set }) =>
      (set.generators = [{ merge: { mergeKeys: ['stage'], generators: [set.generators[0], structuredClone(set.generators[0])] } }]),
  },
}
