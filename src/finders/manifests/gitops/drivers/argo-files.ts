/** Builds the kustomization or the plain files of an Argo CD Application. */
import { join, relative, sep } from 'node:path'
import picomatch from 'picomatch'
import { codeOf, messageOf } from '../../../../base/errors.js'
import { readText } from '../../../../cluster/threads/handle/drivers/manifests.js'
import { OversizedManifestError } from '../../../../kubernetes/client/manifest-objects.js'
import { valueAt } from '../../objects.js'
import type { Manifest } from '../../types.js'
import { cannotFollow, type Fields, fieldsAt, listAt, SyncFailure, textAt, textsAt } from '../fields.js'
import type { Follower } from './application.js'
import { expanded, type Source } from './argo-source.js'
import { withOverrides } from './flux-kustomization.js'
import { kustomizationOf, kustomize } from './kustomize.js'
import type { Repository } from './repository.js'

export function kustomized(source: Required<Source>, { application, tools, mentions }: Follower): Promise<Manifest[]> {
  const { repository, folder } = source.local
  const edit = (written: Fields | undefined): Fields => {
    if (!written)
      throw new SyncFailure(`"${repository.nameOf(folder)}" has no kustomization.yaml`, { field: [...source.field, 'kustomize'] })
    return withKustomizeOptions(written, source)
  }
  // The options are in argocd-cm, or in the values of Argo CD's own chart.
  const needsOption = (option: string): void => {
    if (mentions('buildOptions', option)) return
    throw cannotFollow(`it needs ${option} in the kustomize.buildOptions of argocd-cm. If your cluster has that, name a file that shows it`)
  }
  return kustomize({ repository, folder, edit, needsOption, assumed: application.assumed }, tools)
}

function withKustomizeOptions(written: Fields, source: Required<Source>): Fields {
  const { repository, folder } = source.local
  const options = fieldsAt(source.fields, 'kustomize')
  const images = textsAt(options, 'images').map((text) => {
    const [, name, newName, newTag, digest] = /^(?:([^=]+)=)?(.+?)(?::([^:/@]+))?(?:@(.+))?$/.exec(expanded(text, source)) ?? []
    return { name: name ?? newName, ...(name && { newName }), ...(newTag && { newTag }), ...(digest && { digest }) }
  })
  const replicas = listAt(options, 'replicas').map((one) => ({ name: textAt(one, 'name'), count: Number(valueAt(one, 'count')) }))
  const isPresent = (one: string): boolean => kustomizationOf(repository, join(folder, one)) !== undefined
  const components = textsAt(options, 'components').filter((one) => !options['ignoreMissingComponents'] || isPresent(one))
  const result = withOverrides(written, { ...options, images, replicas, components })
  const pairsOf = (field: string, forcing: string, isExpanded: boolean): Fields => {
    const pairs = Object.entries(fieldsAt(options, field))
    const [taken] = pairs.find(([key]) => valueAt(written, field, key) !== undefined) ?? []
    if (taken !== undefined && !options[forcing] && !(field === 'commonLabels' && options['labelWithoutSelector']))
      throw new SyncFailure(`its kustomization has ${taken} in ${field} too, and ${forcing} is not set`, {
        field: [...source.field, 'kustomize', field],
      })
    return Object.fromEntries(pairs.map(([key, value]) => [key, isExpanded ? expanded(String(value), source) : value]))
  }
  const annotations = pairsOf('commonAnnotations', 'forceCommonAnnotations', options['commonAnnotationsEnvsubst'] === true)
  const labels = pairsOf('commonLabels', 'forceCommonLabels', true)
  if (options['commonAnnotations']) result['commonAnnotations'] = { ...fieldsAt(written, 'commonAnnotations'), ...annotations }
  if (!options['commonLabels']) return result
  if (!options['labelWithoutSelector']) return { ...result, commonLabels: { ...fieldsAt(written, 'commonLabels'), ...labels } }
  return {
    ...result,
    labels: [...listAt(written, 'labels'), { pairs: labels, includeTemplates: options['labelIncludeTemplates'] === true }],
  }
}

export async function filesOf({ fields, local: { repository, folder } }: Required<Source>): Promise<Manifest[]> {
  const options = fieldsAt(fields, 'directory')
  const matches = (field: string, path: string): boolean | undefined => {
    const pattern = textAt(options, field)
    // In these patterns, * also matches a slash.
    return pattern === undefined
      ? undefined
      : picomatch.isMatch(relative(folder, path).replaceAll(sep, '/'), pattern, { bash: true, dot: true })
  }
  const manifests: Manifest[] = []
  for (const { path, isFolder } of repository.walk(folder, () => options['recurse'] === true)) {
    if (isFolder || !/\.(ya?ml|json|jsonnet)$/.test(path) || matches('include', path) === false || matches('exclude', path)) continue
    if (repository.readText(path).includes('+argocd:skip-file-rendering')) continue
    if (path.endsWith('.jsonnet')) throw cannotFollow(`"${repository.nameOf(path)}" needs Jsonnet, which a check does not run`)
    if (isManifestFile(repository, path)) manifests.push(...(await manifestsIn(repository, path)))
  }
  return manifests
}

/** Argo CD ignores a YAML file whose first document has no kind, unless the file has the words of a manifest. */
function isManifestFile(repository: Repository, path: string): boolean {
  const text = repository.readText(path)
  if (path.endsWith('.json') || ['apiVersion:', 'kind:', 'metadata:'].every((word) => text.includes(word))) return true
  try {
    return textAt(repository.readDocuments(path)[0], 'kind') !== undefined
  } catch (error) {
    if (error instanceof SyncFailure) return false
    throw error
  }
}

async function manifestsIn(repository: Repository, path: string): Promise<Manifest[]> {
  try {
    return await readText(repository.readText(path), path, { isSaved: true, origin: `"${repository.nameOf(path)}"` })
  } catch (error) {
    if (codeOf(error) !== 'InvalidManifest' || error instanceof OversizedManifestError) throw error
    // This throws with the line of a syntax error.
    repository.readDocuments(path)
    throw new SyncFailure(messageOf(error), { file: path, line: 1 })
  }
}
