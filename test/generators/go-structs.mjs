/**
 * Extracts from Kubernetes' Go types what the OpenAPI schema lacks: field order, pointers, omitempty, named types, and protobuf numbers
 * through inlined structs. It reads only names, flags and the markers in comments.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Maps an OpenAPI package to its Go package's folder, relative to the folder that contains k8s.io's modules. */
export function goFolder(pkg) {
  const api = /^io\.k8s\.api\.([^.]+)\.([^.]+)$/.exec(pkg)
  if (api) return `api/${api[1]}/${api[2]}`
  return {
    'io.k8s.apimachinery.pkg.apis.meta.v1': 'apimachinery/pkg/apis/meta/v1',
    'io.k8s.apimachinery.pkg.version': 'apimachinery/pkg/version',
    'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1': 'apiextensions-apiserver/pkg/apis/apiextensions/v1',
    'io.k8s.kube-aggregator.pkg.apis.apiregistration.v1': 'kube-aggregator/pkg/apis/apiregistration/v1',
  }[pkg]
}

/** Reads the types of one Go package: name -> {fields, markers} for a struct, or {alias} for another type. */
export function readGoPackage(root, folder) {
  const types = new Map()
  const dir = join(root, folder)
  if (!existsSync(dir)) return types
  for (const file of readdirSync(dir).filter((name) => name.endsWith('.go'))) {
    const text = readFileSync(join(dir, file), 'utf8').replace(/\/\*[\s\S]*?\*\//g, '')
    const imports = new Map(
      [...text.matchAll(/^(?:\t|import )(?:(\w+) )?"(k8s\.io\/[^"]+)"/gm)].map(([, alias, path]) => [
        alias ?? path.split('/').at(-1),
        path,
      ]),
    )
    for (const [, comment, name, body = ''] of text.matchAll(/^((?:\/\/.*\n)*)type (\w+) struct ?\{(?:\}|\n([\s\S]*?)^\})/gm))
      types.set(name, { fields: fieldsOf(body, imports), markers: comment.split('\n').flatMap(markerOf) })
    for (const [, name, alias] of text.matchAll(/^type (\w+) (?:= )?([^\s=].*?)(?:\s*\/\/.*)?$/gm))
      if (!alias.startsWith('struct') && !alias.startsWith('interface')) types.set(name, { alias: qualify(alias.trim(), imports) })
  }
  return types
}

export const packageText = (dir) =>
  readdirSync(dir)
    .filter((name) => name.endsWith('.go'))
    .map((file) => readFileSync(join(dir, file), 'utf8'))
    .join('\n')

/** Reads the +enum types of one Go package: name -> sorted values. */
export function readEnums(root, folder) {
  const dir = join(root, folder)
  if (!existsSync(dir)) return new Map()
  const text = packageText(dir)
  const core = packageText(join(root, 'api/core/v1'))
  const marked = [...text.matchAll(/^\/\/ \+enum\n(?:\/\/.*\n)*type (\w+) string$/gm)].map(([, name]) => name)
  /** Matches the forms `A T = "a"`, `A = T("a")` and `A = T(v1.B)`. */
  const valuesOf = (name) =>
    [...text.matchAll(new RegExp(`^\\s*(?:const )?\\w+\\s+(?:${name}\\s*= |= ${name}\\()(?:"([^"]*)"|v1\\.(\\w+))`, 'gm'))].map(
      ([, value, other]) => value ?? new RegExp(`^\\s*${other}\\s+\\w+\\s*= "([^"]*)"`, 'm').exec(core)?.[1],
    )
  return new Map(marked.sort().map((name) => [name, [...new Set(valuesOf(name))].sort()]))
}

/** Replaces an import alias with its path: `*corev1.Pod` becomes `*k8s.io/api/core/v1#Pod`. */
const qualify = (type, imports) =>
  type.replace(/\b(\w+)\.(\w+)/g, (whole, alias, name) => (imports.has(alias) ? `${imports.get(alias)}#${name}` : whole))

/** Returns [['listType', 'map']] for the line `// +listType=map`, and nothing for a line without a marker. */
function markerOf(line) {
  const [, name, value = ''] = /^\s*\/\/ ?\+(\w+)(?:=(.*?))?\s*$/.exec(line) ?? []
  return name ? [[name, value]] : []
}

function fieldsOf(body, imports) {
  const fields = []
  let pending = []
  for (const line of body.split('\n')) {
    const markers = pending
    pending = /^\s*\/\//.test(line) ? [...pending, ...markerOf(line)] : []
    const m = /^\s+(?:(\w+)\s+)?([*[\]\w.]+(?:\[[\w.]+\][*[\]\w.]+)?)\s+`([^`]*)`/.exec(
      line.replace(/\/\/.*$/, (c) => (c.includes('`') ? c : '')),
    )
    if (!m) continue
    const [, name, type, tags] = m
    const json = /json:"([^"]*)"/.exec(tags)?.[1]
    if (json === undefined || json === '-') continue
    const [jsonName, ...options] = json.split(',')
    fields.push({
      type: qualify(type, imports),
      json: jsonName,
      inline: jsonName === '' && (!name || options.includes('inline')),
      omitempty: options.includes('omitempty') || options.includes('omitzero'),
      omitzero: options.includes('omitzero'),
      number: Number(/protobuf:"\w+,(\d+)/.exec(tags)?.[1] ?? 0),
      markers: [...[...tags.matchAll(/(patch\w+):"([^"]*)"/g)].map((match) => match.slice(1)), ...markers],
    })
  }
  return fields
}
