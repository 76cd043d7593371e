/** A small repository for Argo CD, in a form that is easy to change. */
import type { Random } from '../../../../src/base/random.js'
import type { Files, Place } from '../tool.js'

export const argoFile = 'argo/objects.yaml'
export const builders = ['directory', 'kustomize', 'helm', 'chart'] as const

export const object = (apiVersion, kind, name, fields = {}) => ({ apiVersion, kind, metadata: { name, annotations: {} }, ...fields })
export const argoObject = (kind, name, spec) => ({
  apiVersion: 'argoproj.io/v1alpha1',
  kind,
  metadata: { name, namespace: 'argocd' },
  spec,
})
export const configMap = (name) => object('v1', 'ConfigMap', name, { data: { key: 'value' } })
export const claim = (name, more = {}) =>
  object('v1', 'PersistentVolumeClaim', name, {
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, ...more },
  })

const container = (image) => ({ name: 'main', image })

export function job(name, image = 'task:1') {
  const metadata = { annotations: { 'troupe.dev/run-seconds': '1' } }
  return object('batch/v1', 'Job', name, {
    spec: { template: { metadata, spec: { restartPolicy: 'Never', containers: [container(image)] } } },
  })
}

/** Sets annotations of Argo CD, and returns the object. */
export function marked(one, annotations) {
  for (const [key, value] of Object.entries(annotations)) one.metadata.annotations[`argocd.argoproj.io/${key}`] = String(value)
  return one
}

function webObjects(random: Random) {
  const labels = () => ({ app: 'web' })
  const pod = {
    terminationGracePeriodSeconds: 1,
    containers: [{ ...container('web:1'), envFrom: [{ configMapRef: { name: 'settings' } }] }],
  }
  const spec = { replicas: 1 + random.below(2), progressDeadlineSeconds: 70, selector: { matchLabels: labels() } }
  return {
    web: object('apps/v1', 'Deployment', 'web', { spec: { ...spec, template: { metadata: { labels: labels() }, spec: pod } } }),
    service: object('v1', 'Service', 'web', { spec: { selector: labels(), ports: [{ name: 'http', port: 80 }] } }),
    settings: configMap('settings'),
    spare: configMap('spare'),
  }
}

/** Every choice here gives a repository that syncs. */
export function newDraft(builder: string, { id, gitUrl, chartsUrl }: Place, random: Random) {
  const sometimes = (): boolean => random.below(3) === 0
  const objects = webObjects(random)
  if (sometimes()) marked(objects.settings, { 'sync-wave': -1 })
  if (sometimes()) objects.migrate = marked(job('migrate'), { hook: random.pick(['PreSync', 'Sync', 'PostSync']) })
  const syncOptions = ['CreateNamespace=true', ...(sometimes() ? ['ServerSideApply=true'] : []), ...(sometimes() ? ['PruneLast=true'] : [])]
  return {
    ...{ id, builder, objects, gitUrl },
    source:
      builder === 'chart'
        ? { repoURL: chartsUrl, chart: 'web', targetRevision: '1.0.0' }
        : { repoURL: gitUrl, targetRevision: 'HEAD', path: 'web' },
    spec: {
      project: 'default',
      destination: { ...(sometimes() ? { name: 'in-cluster' } : { server: 'https://kubernetes.default.svc' }), namespace: id },
      syncPolicy: { automated: { prune: random.below(4) > 0 }, retry: { limit: 0 }, syncOptions },
    },
    /** Further fields of kustomization.yaml, further files of the folder `web`, and further files of the repository. */
    ...{ kustomization: {}, inFolder: {}, files: {} },
    /** If set, the AppProject's spec, and the ApplicationSet's apart from its template. */
    ...{ project: undefined, set: undefined },
    metadata: { name: id },
    version: '1.0.0',
  }
}

/** The name of this ConfigMap shows which value of `name` the chart got. */
const echoTemplate = 'apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: echo-{{ required "name is required" .Values.name }}\n'

export function folderOf(draft): Files {
  const isChart = ['helm', 'chart'].includes(draft.builder)
  const files = Object.fromEntries(Object.entries(draft.objects).map(([name, one]) => [`${isChart ? 'templates/' : ''}${name}.yaml`, one]))
  const chart = {
    'Chart.yaml': { apiVersion: 'v2', name: 'web', version: draft.version },
    'values.yaml': { name: 'default' },
    'templates/echo.yaml': echoTemplate,
  }
  const kustomization = { 'kustomization.yaml': { resources: Object.keys(files), ...draft.kustomization } }
  return { ...files, ...(isChart && chart), ...(draft.builder === 'kustomize' && kustomization), ...draft.inFolder }
}

export function filesOf(draft): Files {
  const { id, source, sources, project, set, metadata } = draft
  const spec = { ...draft.spec, ...(sources ? { sources } : { source }), ...(project && { project: id }) }
  const application = argoObject('Application', id, spec)
  const declared = set
    ? argoObject('ApplicationSet', id, { ...set, template: { metadata, spec } })
    : { ...application, metadata: { ...application.metadata, ...metadata } }
  const folder = draft.builder === 'chart' ? [] : Object.entries(folderOf(draft))
  return structuredClone({
    [argoFile]: [...(project ? [argoObject('AppProject', id, project)] : []), declared],
    ...Object.fromEntries(folder.map(([path, content]) => [`web/${path}`, content])),
    ...draft.files,
  })
}
