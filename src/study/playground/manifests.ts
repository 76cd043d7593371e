/** Reads the objects of an apply. */

import { CodedError, messageOf } from '../../base/errors.js'
import { parseYamlDocuments } from '../../kubernetes/api/codec/yaml.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'

const invalid = (reason: string): CodedError => new CodedError('InvalidManifest', `Cannot apply: ${reason}`)

/** Checks only what is needed to send each object. The API server validates the rest. Throws 'InvalidManifest'. */
export function readManifests(yaml: string): KubeObject[] {
  let documents: ReturnType<typeof parseYamlDocuments>
  try {
    documents = parseYamlDocuments(yaml)
  } catch (error) {
    throw invalid(messageOf(error))
  }
  if (documents.length === 0) throw invalid('the YAML has no objects')
  return documents.map(({ value, strict }, i) => {
    if (strict.length > 0) throw invalid(strict.join('; '))
    const { apiVersion, kind, metadata } = value as Partial<KubeObject>
    const fields = { apiVersion, kind, 'metadata.name': metadata?.name, 'metadata.namespace': metadata?.namespace ?? 'default' }
    for (const [field, text] of Object.entries(fields))
      if (typeof text !== 'string' || text === '') throw invalid(`object ${i + 1} needs ${field}, as a string`)
    return value as KubeObject
  })
}
