#!/usr/bin/env node
/**
 * Generates src/kubernetes/api/generated/internal-types.ts from Kubernetes' Go source: the field order, names and types of the internal structs of the
 * core, batch and resource groups. Errors about forbidden changes print these structs. Run it by hand when the API version changes.
 * KUBERNETES is the source folder of k8s.io/kubernetes, and API is that of k8s.io/api:
 *
 *   node test/generators/internal-types.mjs KUBERNETES API
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

const [root, api] = process.argv.slice(2)
const roots = [
  'PodTemplateSpec',
  'EphemeralContainer',
  'PersistentVolumeClaimSpec',
  'PersistentVolumeSpec',
  'PodFailurePolicy',
  'SuccessPolicy',
  'ResourceClaimSpec',
  'ResourceClaimTemplateSpec',
  'AllocationResult',
  'DeviceAttribute',
  'ResourcePoolStatusRequestStatus',
]
// If two groups have a struct with the same name, the later group wins.
const groups = ['resource', 'batch', 'core']
const text = groups
  .map((group) => readFileSync(join(root, `pkg/apis/${group}/types.go`), 'utf8').replace(/\/\*[\s\S]*?\*\//g, ''))
  .join('\n')
const structs = new Map([...text.matchAll(/^type (\w+) struct \{\n([\s\S]*?)^\}/gm)].map(([, name, body]) => [name, body]))
const aliases = new Map([...text.matchAll(/^type (\w+) (string|map\[\w+\][\w.]+)$/gm)].map(([, name, type]) => [name, type]))
const plain = { string: 's', int: 'i', int32: 'i', int64: 'i', bool: 'b', '[]byte': 'y' }
const foreign = {
  'api.ConditionStatus': 's',
  'resource.Quantity': 'q',
  'runtime.RawExtension': 'r',
  'metav1.Condition': 'r',
  'intstr.IntOrString': 'x',
  'metav1.Time': 't',
  'types.UID': 's',
  'metav1.LabelSelector': 'l',
  'metav1.ObjectMeta': 'm',
}

const wanted = new Set()
const lines = []
/** Returns the notation of a Go type. A struct is referred to by name, and is added to the output. */
function notation(type) {
  if (plain[type] ?? foreign[type]) return plain[type] ?? foreign[type]
  if (/^(?:api|core)\./.test(type)) return notation(type.slice(type.indexOf('.') + 1))
  if (type.startsWith('*')) return `*${notation(type.slice(1))}`
  if (type.startsWith('[]')) return `[${notation(type.slice(2))}`
  const map = /^map\[\w+\](.*)$/.exec(type)
  if (map) return `{${notation(map[1])}`
  if (aliases.has(type)) return notation(aliases.get(type))
  if (!structs.has(type)) throw new Error(`what is ${type}?`)
  want(type)
  return type
}

/** Derives a field's usual JSON name by lower-casing its leading capitals, except one that starts the next word. */
const defaultJsonName = (name) => name.replace(/^[A-Z]+(?=[A-Z][a-z])|^[A-Z]+$|^[A-Z]/, (start) => start.toLowerCase())
const v1 = groups.map((group) => readFileSync(join(api, group, 'v1/types.go'), 'utf8')).join('\n')
const jsonNames = new Map(
  [...v1.matchAll(/^type (\w+) struct \{\n([\s\S]*?)^\}/gm)].map(([, name, body]) => [
    name,
    new Map([...body.matchAll(/^\t(\w+)\s+\S+\s+`[^`]*json:"([^",]+)/gm)].map(([, field, json]) => [field, json])),
  ]),
)

function want(name) {
  if (wanted.has(name)) return
  wanted.add(name)
  const fields = []
  for (const line of structs.get(name).split('\n')) {
    const bare = line.replace(/\/\/.*$/, '').trim()
    if (!bare) continue
    const [field, type] = bare.split(/\s+/)
    if (!type) {
      fields.push(`+${notation(field)}`)
      continue
    }
    const json = jsonNames.get(name)?.get(field)
    fields.push(`${field}${json && json !== defaultJsonName(field) ? `=${json}` : ''}:${notation(type)}`)
  }
  lines.push(`${name} ${fields.join(' ')}`)
}

roots.forEach(want)
writeFileSync(
  'src/kubernetes/api/generated/internal-types.ts',
  `/** The internal structs of the core, batch and resource groups. Made by test/generators/internal-types.mjs; do not edit. Notation: src/kubernetes/api/schema/internal.ts. */
export const internalTypes = \`${lines.sort().join('\n')}\`
`,
)
