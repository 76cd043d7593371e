/** Builds the objects of an Argo CD Application, and refuses what its controller would. */
import { join } from 'node:path'
import picomatch from 'picomatch'
import { isMisspelling } from '../../../../base/nearest.js'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { isHook } from '../../../../kubernetes/api/meta/release-hooks.js'
import { annotationOf, namespaceObject, valueAt } from '../../objects.js'
import type { Manifest } from '../../types.js'
import { argoPolicy, syncOptionsOf, unsupportedAnnotations, unsupportedOptions } from '../argo-sync.js'
import { cannotFollow, fieldsAt, SyncFailure, textAt } from '../fields.js'
import { type Chart, type Content, type Follower, folderIn, requireSupport } from './application.js'
import { chartOf, rendered } from './argo-chart.js'
import { filesOf, kustomized } from './argo-files.js'
import { checkObjectsInProject, checkSpecInProject, type Destination } from './argo-project.js'
import { clustersOf } from './argo-set.js'
import { builders, hasSeveralSources, repositoryOf, type Source, sourcesOf, withEffectiveOptions } from './argo-source.js'
import { kustomizationOf } from './kustomize.js'

/** Throws 'InvalidManifest' or 'FileUnusable'. */
export async function followApplication(declaration: Manifest, follower: Follower): Promise<Content> {
  const application = declaration.object
  const options = syncOptionsOf(application)
  for (const name of [...unsupportedOptions(options), ...unsupportedAnnotations(application)])
    follower.application.unsupported.set(name, application)
  const given = textAt(application, 'spec', 'destination', 'namespace')
  const namespace = given ?? 'default'
  const cluster = destinationOf(application, follower)
  const project = projectOf(application, follower)
  if (project) checkSpecInProject(project, sourcesOf(application), cluster, given ?? '')
  const createsNamespace = given !== undefined && options.includes('CreateNamespace=true')
  const { manifests, charts } = await build(application, namespace, follower)
  const managed = createsNamespace ? managedNamespace(declaration, namespace) : []
  const automated = fieldsAt(application, 'spec', 'syncPolicy', 'automated')
  return {
    manifests: [...managed, ...manifests],
    ...{ charts, namespace, createsNamespace, isSynced: true, requiresNamespaces: given === undefined },
    prunes: automated['prune'] === true && automated['enabled'] !== false,
    policyOf: (object) => argoPolicy(application, object),
    verify(objects) {
      const all = objects.filter(({ locate }) => locate !== managed[0]?.locate)
      requireNames(all, application)
      if (project) checkObjectsInProject(project, all, cluster)
    },
    settings: [
      options,
      annotationOf(application, 'argocd.argoproj.io/compare-options'),
      valueAt(application, 'spec', 'ignoreDifferences'),
      cluster,
      project?.['spec'],
    ],
  }
}

async function build(application: KubeObject, namespace: string, follower: Follower): Promise<{ manifests: Manifest[]; charts: Chart[] }> {
  const manifests: Manifest[] = []
  const charts: Chart[] = []
  for (const [i, fields] of sourcesOf(application).entries()) {
    const field = hasSeveralSources(application) ? ['spec', 'sources', i] : ['spec', 'source']
    const source = { application, fields, field, namespace }
    const [url, path, chartName] = ['repoURL', 'path', 'chart'].map((name) => textAt(fields, name))
    if (fields['plugin']) throw cannotFollow('it needs a plugin of Argo CD, and a check runs none')
    if (!url || !(path ?? chartName ?? (hasSeveralSources(application) && fields['ref'])))
      throw new SyncFailure('its source needs a repoURL, and a path or a chart', { field })
    if (chartName && !textAt(fields, 'targetRevision')) throw new SyncFailure('its chart needs a targetRevision', { field })
    if (chartName || (path && url.startsWith('oci://'))) {
      const chart = await chartOf(source, follower)
      // A chart whose values name a repository may declare further Applications, so it is rendered now.
      if (chart.namesRepository) manifests.push(...(await rendered(chart, follower)))
      else charts.push(chart)
    } else if (path !== undefined) {
      if (path.startsWith('/')) throw new SyncFailure('its path must not be absolute', { field: [...field, 'path'] })
      const repository = await repositoryOf(fields, path, follower)
      const local = { repository, folder: folderIn(repository, path, follower, [...field, 'path']) }
      manifests.push(...(await objectsOf(withEffectiveOptions({ ...source, local }, follower), follower)))
      requireWatchedFiles({ ...source, local }, follower)
    }
  }
  return { manifests, charts }
}

async function objectsOf(source: Required<Source>, follower: Follower): Promise<Manifest[]> {
  const { repository, folder } = source.local
  const [chosen, other] = builders.filter((builder) => source.fields[builder])
  if (other) throw new SyncFailure(`its source has options for both ${chosen} and ${other}`, { field: source.field })
  const isChart = repository.hasFile(join(folder, 'Chart.yaml'))
  const builder = chosen ?? (kustomizationOf(repository, folder) ? 'kustomize' : isChart ? 'helm' : 'directory')
  if (builder === 'helm') return rendered(await chartOf(source, follower), follower)
  return builder === 'kustomize' ? kustomized(source, follower) : filesOf(source)
}

/** With `manifest-generate-paths`, Argo CD keeps its old manifests after a change to any other file. */
function requireWatchedFiles({ application, fields, local: { repository } }: Required<Source>, follower: Follower): void {
  const paths = annotationOf(application, 'argocd.argoproj.io/manifest-generate-paths').match(/[^;\s]+/g)
  if (!paths || hasSeveralSources(application)) return
  const base = textAt(fields, 'path') ?? ''
  const patterns = paths.map((path) => repository.nameOf(join(repository.root, path.startsWith('/') ? '' : base, path)))
  const isWatched = picomatch(
    patterns.flatMap((one) => (one === '.' ? '**' : [one, `${one}/**`])),
    { dot: true },
  )
  const unwatched = [...follower.application.files].map((file) => repository.nameOf(file)).find((name) => !isWatched(name))
  if (unwatched)
    follower.application.unsupported.set(`changes to "${unwatched}", which is outside its manifest-generate-paths`, application)
}

function destinationOf(application: KubeObject, follower: Follower): Destination {
  const [server, name] = ['server', 'name'].map((field) => textAt(application, 'spec', 'destination', field))
  if (!server === !name) throw new SyncFailure('its destination needs either a server or a name', { field: ['spec', 'destination'] })
  const known = clustersOf(follower).find((one) => one['server'] === server || one['name'] === name)
  if (!known) follower.application.assumed.assume('made-elsewhere', 'Argo CD knows these clusters', server ?? name)
  return { server: server ?? textAt(known, 'server'), name: name ?? textAt(known, 'name') }
}

/** Undefined if the project is assumed to exist and to permit the Application. */
function projectOf(application: KubeObject, follower: Follower): KubeObject | undefined {
  const name = textAt(application, 'spec', 'project') ?? 'default'
  const projects = [...follower.list('AppProject'), ...follower.listWritten('AppProject')]
  const project =
    follower.find('AppProject', application.metadata.namespace ?? 'argocd', name) ?? projects.find(({ metadata }) => metadata.name === name)
  if (project) requireSupport(project, follower.application)
  if (project || name === 'default') return project
  const meant = ['default', ...projects.map(({ metadata }) => metadata.name)].find((one) => isMisspelling(name, one))
  if (meant) throw new SyncFailure(`the repository has no AppProject ${name}. Did you mean ${meant}?`, { field: ['spec', 'project'] })
  if (projects.length > 0)
    follower.application.unsupported.set(`its AppProject ${name}, which is not among those of the repository`, application)
  else follower.application.assumed.assume('made-elsewhere', 'These AppProjects are made elsewhere, and permit their Applications', name)
  return undefined
}

/** The labels of the namespace can select a Pod Security level. Argo CD never prunes it. */
function managedNamespace({ object, locate }: Manifest, name: string): Manifest[] {
  const field = ['spec', 'syncPolicy', 'managedNamespaceMetadata']
  if (!valueAt(object, ...field)) return []
  const annotations = { ...fieldsAt(object, ...field, 'annotations'), 'argocd.argoproj.io/sync-options': 'Prune=false' }
  const metadata = { name, labels: fieldsAt(object, ...field, 'labels'), annotations }
  const namespace = { ...namespaceObject(name), metadata } as KubeObject
  return [{ object: namespace, locate: () => locate(field) }]
}

/** Argo CD completes the `generateName` of a hook, and kubectl that of an object which it creates. */
function requireNames(manifests: readonly Manifest[], application: KubeObject): void {
  const unnamed = manifests.find(
    ({ object }) => !object.metadata.name && !isHook(object) && argoPolicy(application, object).verb !== 'replace',
  )
  if (unnamed)
    throw new SyncFailure(`a ${unnamed.object.kind} has a generateName, and is no hook`, unnamed.locate(['metadata', 'generateName']))
}
