/** Builds the objects of a Flux Kustomization, as kustomize-controller does (upstream: fluxcd/pkg/kustomize). */
import { dirname, join, relative, sep } from 'node:path'
import ignore from 'ignore'
import { toYaml } from '../../../../kubernetes/api/codec/yaml-text.js'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { valueAt } from '../../objects.js'
import type { Manifest } from '../../types.js'
import { type Fields, fieldsAt, listAt, textAt, textsAt } from '../fields.js'
import { substitute, variablesOf } from '../variables.js'
import { type Content, type Follower, folderIn } from './application.js'
import { type SourceFolder, sourceFolder } from './flux-source.js'
import { kustomizationOf, kustomize } from './kustomize.js'

/** Throws 'InvalidManifest' or 'FileUnusable'. */
export async function followKustomization(object: KubeObject, follower: Follower): Promise<Content> {
  const { application } = follower
  const spec = fieldsAt(object, 'spec')
  const built = await build(await sourceFolder(spec['sourceRef'], object, textAt(spec, 'path') ?? '.', follower), spec, follower)
  const namespace = object.metadata.namespace ?? 'flux-system'
  // A Kustomization may itself deploy the ConfigMap or Secret that holds its variables. Assume that the cluster already has it.
  const ownData = (kind: string, name: string): KubeObject | undefined =>
    built.find(({ object: one }) => one.kind === kind && one.metadata.name === name && one.metadata.namespace === namespace)?.object
  const variables = variablesOf(object, (kind, name) => follower.find(kind, namespace, name) ?? ownData(kind, name))
  const manifests = built.map((one) => withCommonMetadata(substitute(one, variables, application.guesses), spec))
  return { manifests, namespace: 'default', requiresNamespaces: true, prunes: spec['prune'] === true, ...policiesOf(spec) }
}

/** The Flux Operator creates a Kustomization for the `sync` of a FluxInstance. */
export async function followInstance(object: KubeObject, follower: Follower): Promise<Content> {
  const sync = fieldsAt(object, 'spec', 'sync')
  if (Object.keys(sync).length === 0) return { manifests: [], namespace: 'default', mayBeEmpty: true }
  const path = textAt(sync, 'path') ?? '.'
  const repository = await follower.repositoryAt(
    sync['kind'] === 'GitRepository' ? textAt(sync, 'url') : undefined,
    textAt(sync, 'ref'),
    path,
  )
  const folder = folderIn(repository, path, follower)
  const manifests = await build({ repository, folder, source: undefined }, {}, follower)
  return { manifests, namespace: 'default', requiresNamespaces: true, prunes: true, ...policiesOf({}) }
}

function policiesOf({ force }: Fields): Pick<Content, 'policyOf' | 'settings'> {
  const isMarked = (object: KubeObject, key: string, value: string): boolean =>
    ['labels', 'annotations'].some(
      (field) => textAt(object, 'metadata', field, `kustomize.toolkit.fluxcd.io/${key}`)?.toLowerCase() === value,
    )
  return {
    settings: { force },
    policyOf: (object) => ({
      isKept: isMarked(object, 'prune', 'disabled'),
      isRecreated: force === true || isMarked(object, 'force', 'enabled'),
    }),
  }
}

function build(source: SourceFolder, spec: Fields, { application, tools }: Follower): Promise<Manifest[]> {
  const { repository, folder } = source
  const components = textsAt(spec, 'components').filter((one) => !spec['ignoreMissingComponents'] || repository.has(join(folder, one)))
  const edit = (written: Fields | undefined): Fields =>
    withOverrides(written ?? { resources: resourcesIn(source) }, { ...spec, namespace: spec['targetNamespace'], components })
  return kustomize({ repository, folder, edit, assumed: application.assumed }, tools)
}

/**
 * Applies the kustomize options of a Flux or Argo CD object to a kustomization. The namespace, prefix and suffix are replaced, patches and
 * components are appended, and images and replicas are merged by name.
 */
export function withOverrides(kustomization: Fields, overrides: Fields): Fields {
  const result = { ...kustomization }
  for (const field of ['namespace', 'namePrefix', 'nameSuffix']) if (textAt(overrides, field)) result[field] = textAt(overrides, field)
  const asText = (patch: unknown): unknown => (typeof patch === 'string' ? patch : toYaml(patch))
  const appended = {
    patches: listAt(overrides, 'patches'),
    components: listAt(overrides, 'components'),
    patchesStrategicMerge: listAt(overrides, 'patchesStrategicMerge').map(asText),
    patchesJson6902: listAt(overrides, 'patchesJson6902').map((one) => ({ ...fieldsAt(one), patch: asText(valueAt(one, 'patch')) })),
  }
  for (const [field, items] of Object.entries(appended)) if (items.length > 0) result[field] = [...listAt(kustomization, field), ...items]
  for (const field of ['images', 'replicas']) {
    const byName = new Map(listAt(kustomization, field).map((one) => [textAt(one, 'name'), fieldsAt(one)]))
    for (const one of listAt(overrides, field)) byName.set(textAt(one, 'name'), { ...byName.get(textAt(one, 'name')), ...fieldsAt(one) })
    if (listAt(overrides, field).length > 0) result[field] = [...byName.values()]
  }
  return result
}

/** The YAML files that source-controller leaves out of a GitRepository's artifact. */
const ignoredByDefault = [
  ...['.github/', '.circleci/', '.travis.yml', '.gitlab-ci.yml', 'appveyor.yml', '.drone.yml', 'cloudbuild.yaml'],
  ...['codeship-services.yml', 'codeship-steps.yml', '.goreleaser.yml', '.sops.yaml', '.flux.yaml'],
]

/**
 * Lists the resources of a folder without a kustomization, as Flux does: every YAML file below it. A subfolder that has a kustomization is
 * listed instead of its files.
 */
function resourcesIn({ repository, folder, source }: SourceFolder): string[] {
  const isIgnored = (path: string): boolean => {
    const nameFrom = (base: string): string => relative(base, path).replaceAll(sep, '/')
    const own = textAt(source, 'spec', 'ignore')
    const rules: [string, string | string[]][] = own ? [[repository.root, own]] : []
    for (let base = path; base !== repository.root;) {
      base = dirname(base)
      const file = join(base, '.sourceignore')
      if (repository.hasFile(file)) rules.push([base, repository.readText(file)])
    }
    // The rule that is nearest to the file decides.
    const verdicts = [...rules, [repository.root, ignoredByDefault] as const].map(([base, patterns]) =>
      ignore().add(patterns).test(nameFrom(base)),
    )
    return verdicts.find(({ ignored, unignored }) => ignored || unignored)?.ignored === true
  }
  const isResource = ({ path, isFolder }: { path: string; isFolder: boolean }): boolean => {
    const file = isFolder ? kustomizationOf(repository, path) : /\.ya?ml$/.test(path) && path
    return Boolean(file) && !isIgnored(String(file))
  }
  return [...repository.walk(folder, (path) => !kustomizationOf(repository, path))]
    .filter(isResource)
    .map(({ path }) => relative(folder, path).replaceAll(sep, '/'))
}

function withCommonMetadata(manifest: Manifest, spec: Fields): Manifest {
  const { object } = manifest
  const added = ['labels', 'annotations'].filter((field) => valueAt(spec, 'commonMetadata', field))
  if (added.length === 0) return manifest
  const fields = added.map((field) => [field, { ...fieldsAt(object, 'metadata', field), ...fieldsAt(spec, 'commonMetadata', field) }])
  return { ...manifest, object: { ...object, metadata: { ...object.metadata, ...Object.fromEntries(fields) } } }
}
