/** Builds the objects of a Flux Kustomization, as kustomize-controller does (upstream: fluxcd/pkg/kustomize). */
import { join, relative, sep } from 'node:path'
import { isRecord } from '../../../../base/records.js'
import { formatPath } from '../../../../base/schema.js'
import { describeObject } from '../../../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import type { Skipped } from '../../input/remarks.js'
import { isKind } from '../../objects.js'
import type { Manifest } from '../../types.js'
import { mayNeedDefinition } from '../dependencies.js'
import { type Fields, fieldsAt, listAt, SyncFailure, textAt, textsAt } from '../fields.js'
import { isSkipped, kustomizationPolicy, withCommonMetadata, withKnownFields, withoutAnnotations } from '../flux-sync.js'
import { substitute, variablesOf } from '../variables.js'
import { addFailure, type Content, type Follower, folderIn } from './application.js'
import { artifactOf } from './flux-artifact.js'
import { requireValid, type SourceFolder, sourceFolder } from './flux-source.js'
import { kustomizationOf, kustomize } from './kustomize.js'

/** Throws 'InvalidManifest' or 'FileUnusable'. */
export async function followKustomization(object: KubeObject, follower: Follower): Promise<Content> {
  const { application } = follower
  const spec = fieldsAt(requireValid(object, application), 'spec')
  const built = await build(await sourceFolder(spec['sourceRef'], object, textAt(spec, 'path') ?? '.', follower), spec, follower)
  const namespace = object.metadata.namespace ?? 'flux-system'
  // A Kustomization may itself deploy the ConfigMap or Secret that holds its variables. Assume that the cluster already has it.
  const ownData = (kind: string, name: string): KubeObject | undefined =>
    built.find(({ object: one }) => one.kind === kind && one.metadata.name === name && one.metadata.namespace === namespace)?.object
  const variables = variablesOf(object, (kind, name) => follower.find(kind, namespace, name) ?? ownData(kind, name))
  const substituted = (manifest: Manifest): Manifest => {
    try {
      return substitute(manifest, variables, application.guesses)
    } catch (error) {
      if (!(error instanceof SyncFailure)) throw error
      addFailure(application, error)
      return manifest
    }
  }
  return contentOf(built.map(substituted), spec, follower)
}

/** The Flux Operator creates a Kustomization for the `sync` of a FluxInstance. */
export async function followInstance(object: KubeObject, follower: Follower): Promise<Content> {
  const sync = fieldsAt(object, 'spec', 'sync')
  if (Object.keys(sync).length === 0) return { manifests: [], namespace: 'default', mayBeEmpty: true }
  const path = textAt(sync, 'path') ?? '.'
  const url = sync['kind'] === 'GitRepository' ? textAt(sync, 'url') : undefined
  const repository = await artifactOf(await follower.repositoryAt(url, textAt(sync, 'ref'), path), undefined, follower)
  const folder = folderIn(repository, path, follower, ['spec', 'sync', 'path'])
  return contentOf(await build({ repository, folder }, {}, follower), { prune: true }, follower)
}

function contentOf(built: readonly Manifest[], spec: Fields, { application, mentions }: Follower): Content {
  const { prune, force, wait, decryption } = spec
  const encrypted = built.find(({ object }) => isRecord(object['sops']))
  if (encrypted && !decryption) {
    const reason = `${describeObject(encrypted.object)} is encrypted with SOPS, and the Kustomization has no spec.decryption`
    addFailure(application, new SyncFailure(reason, encrypted.locate(['sops'])))
  }
  const dropped: Skipped[] = []
  const asApplied = (manifest: Manifest): Manifest => {
    const title = 'unknown fields, which Flux drops without an error'
    const known = withKnownFields(manifest, (field) => dropped.push([title, `${formatPath(field)} of ${describeObject(manifest.object)}`]))
    return withoutAnnotations(withCommonMetadata(known, spec), 'helm.sh/hook', 'argocd.argoproj.io/')
  }
  const all = built.map(asApplied)
  const skipped = all.map(({ object }) => object).filter(isSkipped)
  // A claim that binds only when it is mounted may be meant for the pods of a chart, of an operator or of another application.
  const mayMountElsewhere = ({ object }: Manifest): boolean =>
    mayNeedDefinition(object) ||
    (isKind(object, 'PersistentVolumeClaim') && ['claimName', 'existingClaim'].some((field) => mentions(field, object.metadata.name)))
  return {
    manifests: all.filter(({ object }) => !isSkipped(object)),
    namespace: 'default',
    requiresNamespaces: true,
    prunes: prune === true,
    policyOf: kustomizationPolicy(spec, skipped),
    waitsForClaims: wait === true && !all.some(mayMountElsewhere),
    settings: { force },
    skipped: [...dropped, ...skipped.map((one): Skipped => ['objects that Flux is told not to apply', describeObject(one)])],
  }
}

function build(source: SourceFolder, spec: Fields, { application, tools }: Follower): Promise<Manifest[]> {
  const { repository, folder } = source
  const components = textsAt(spec, 'components').filter((one) => !spec['ignoreMissingComponents'] || repository.has(join(folder, one)))
  const edit = (written: Fields | undefined): Fields =>
    withOverrides(written ?? { resources: resourcesIn(source) }, { ...spec, namespace: spec['targetNamespace'], components })
  return kustomize({ repository, folder, edit, assumed: application.assumed, refusesCharts: 'which Flux does not render' }, tools)
}

/**
 * Applies the kustomize options of a Flux or Argo CD object to a kustomization. The namespace, prefix and suffix are replaced, patches and
 * components are appended, and images and replicas are merged by name.
 */
export function withOverrides(kustomization: Fields, overrides: Fields): Fields {
  const result = { ...kustomization }
  for (const field of ['namespace', 'namePrefix', 'nameSuffix']) if (textAt(overrides, field)) result[field] = textAt(overrides, field)
  for (const field of ['patches', 'components'])
    if (listAt(overrides, field).length > 0) result[field] = [...listAt(kustomization, field), ...listAt(overrides, field)]
  for (const field of ['images', 'replicas']) {
    const byName = new Map(listAt(kustomization, field).map((one) => [textAt(one, 'name'), fieldsAt(one)]))
    for (const one of listAt(overrides, field)) byName.set(textAt(one, 'name'), { ...byName.get(textAt(one, 'name')), ...fieldsAt(one) })
    if (listAt(overrides, field).length > 0) result[field] = [...byName.values()]
  }
  return result
}

/**
 * Lists the resources of a folder without a kustomization, as Flux does: every YAML file below it. A subfolder that has a kustomization is
 * listed instead of its files.
 */
function resourcesIn({ repository, folder }: SourceFolder): string[] {
  return [...repository.walk(folder, (path) => !kustomizationOf(repository, path))]
    .filter(({ path, isFolder }) => (isFolder ? kustomizationOf(repository, path) : /\.ya?ml$/.test(path)))
    .map(({ path }) => relative(folder, path).replaceAll(sep, '/'))
}
