/** Decodes and validates one plugin's manifests. They follow the API's rules, and must not depend on any object in the cluster. */

import { anyArray, anyObject } from '../../../../base/schema.js'
import { decodeObject } from '../../../api/codec/body.js'
import { parseYamlDocuments, YamlError } from '../../../api/codec/yaml.js'
import type { Kind } from '../../../api/kind.js'
import { staticSuffix } from '../../../api/kinds/admissionregistration/static-names.js'
import { apiVersionOf, type KubeObject } from '../../../api/meta/object.js'
import { ApiError } from '../../../api/meta/status.js'
import type { ValidatingWebhook } from '../../../api/types/admissionregistration-v1.js'
import { type Fields, fileError, parseValue } from '../../../flags/document.js'
import type { ManifestFile } from '../../ports/manifest-files.js'
import { prepareForCreate, type StrategyScope } from '../../resource/prepare.js'

/** The fields by which any of the kinds refers to another object. */
interface References {
  readonly webhooks?: readonly ValidatingWebhook[]
  readonly spec?: { readonly paramKind?: object; readonly paramRef?: object; readonly policyName?: string }
}

/** Returns the objects, ordered by name. Throws 'FileUnusable'. */
export function parseManifests(files: readonly ManifestFile[], kinds: readonly Kind[], scope: StrategyScope): KubeObject[] {
  const found = new Map<string, { readonly path: string; readonly object: KubeObject }>()
  for (const file of files)
    for (const object of objectsIn(file, kinds, scope)) {
      const id = `${object.kind} "${object.metadata.name}"`
      const earlier = found.get(id)
      if (earlier) throw fileError(file.path, `${id} is already defined in "${earlier.path}"`)
      found.set(id, { path: file.path, object })
    }
  const objects = [...found.values()].map(({ object }) => object)
  const policies = new Set(objects.filter(({ kind }) => kind.endsWith('Policy')).map(({ metadata }) => metadata.name))
  for (const [id, { path, object }] of found) {
    const problem = problemOf(object as KubeObject & References, policies)
    if (problem) throw fileError(path, `${id}: ${problem}`)
  }
  return objects.sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1))
}

function problemOf({ metadata, webhooks, spec }: KubeObject & References, policies: ReadonlySet<string>): string | undefined {
  if (!metadata.name.endsWith(staticSuffix)) return `the name must end with "${staticSuffix}"`
  if (webhooks?.some(({ clientConfig }) => clientConfig.service))
    return 'a static manifest cannot use clientConfig.service; set clientConfig.url'
  if (spec?.paramKind) return 'a static manifest cannot use spec.paramKind'
  if (spec?.paramRef) return 'a static manifest cannot use spec.paramRef'
  if (spec?.policyName && !policies.has(spec.policyName)) return `the policy "${spec.policyName}" is not in this directory`
  return undefined
}

function objectsIn({ path, text }: ManifestFile, kinds: readonly Kind[], scope: StrategyScope): KubeObject[] {
  const decode = (value: unknown, defaults: Fields = {}): KubeObject[] => {
    const fields = { ...defaults, ...parseValue(path, anyObject, value) }
    const { apiVersion, kind: name } = fields
    if (apiVersion === 'v1' && name === 'List') return itemsOf(path, fields).flatMap((item) => decode(item))
    const kind = kinds.find((one) => apiVersionOf(one) === apiVersion && (name === one.kind || name === one.listKind))
    if (!kind)
      throw fileError(path, `found ${apiVersion} ${name}, expected ${kinds.map((one) => `${apiVersionOf(one)} ${one.kind}`).join(' or ')}`)
    if (name === kind.listKind) return itemsOf(path, fields).flatMap((item) => decode(item, { apiVersion, kind: kind.kind }))
    const { object } = decodeObject(fields, { gvk: kind, schema: kind.schema }, scope.registry, 'Strict')
    kind.strategy.applyDefaults?.(object)
    prepareForCreate(kind, object, { scope, warn: () => {}, denied: [] })
    return [object]
  }
  try {
    return parseYamlDocuments(text).flatMap(({ value, strict }) => {
      if (strict.length > 0) throw fileError(path, strict.join(', '))
      return decode(value)
    })
  } catch (error) {
    throw error instanceof ApiError || error instanceof YamlError ? fileError(path, error.message) : error
  }
}

function itemsOf(path: string, list: Fields): readonly unknown[] {
  const unknown = Object.keys(list).find((name) => !['apiVersion', 'kind', 'metadata', 'items'].includes(name))
  if (unknown) throw fileError(path, `unknown field "${unknown}" in a list`)
  return parseValue(path, anyArray, list['items'] ?? [], 'items')
}
