/** Compares a classification with upstream's CRDs and source. */
import { readFileSync } from 'node:fs'
import { parseYamlDocuments } from '../../../src/kubernetes/api/codec/yaml.js'
import { sourcePath } from '../../oracle/gitops/upstream.js'

function leavesOf(schema, path) {
  if (schema.items) return leavesOf(schema.items, path)
  return schema.properties ? Object.entries(schema.properties).flatMap(([key, one]) => leavesOf(one, `${path}.${key}`)) : [path]
}

/** The paths of the fields without subfields, in the spec of a CRD's storage version. `file` is relative to TROUPE_GITOPS_SOURCE. */
export function fieldsOfCrd(file) {
  const { spec } = parseYamlDocuments(readFileSync(sourcePath(file), 'utf8')).find(({ value }) => value?.spec).value
  return leavesOf(spec.versions.find(({ storage }) => storage).schema.openAPIV3Schema.properties.spec, 'spec')
}

/** How a field is treated, or undefined. A modelled field does not cover those below it. A field counts as its worst value. */
export function supportOf({ entries }, field) {
  const own = [...entries].flatMap(([name, support]) => (name === field || name.startsWith(`${field}=`) ? support : []))
  const above = [...entries].flatMap(([name, support]) => (field.startsWith(`${name}.`) && support !== 'modelled' ? support : []))
  return ['unsupported', 'modelled', 'noEffect'].find((support) => [...own, ...above].includes(support))
}

export const unclassified = (classification, fields) => fields.filter((field) => !supportOf(classification, field))
