/** Compares the table of links, which lists the fields by which one object refers to another, with Kubernetes' OpenAPI document. */
import t from 'tap'
import { groupOf, templatePaths } from '../../../../src/kubernetes/why/links/sites.js'
import { links } from '../../../../src/kubernetes/why/links/table/catalog.js'
import type { Loose } from '../../../support/resource-harness.js'
import { noReference, referenceJson } from '../../api/reference.js'

/** The paths of a schema's fields, with the name of each field's type. */
function fieldsOf(definitions: Loose, schema: Loose, path = '', seen: string[] = []): [path: string, type: string][] {
  const type = schema.$ref?.split('/').at(-1) ?? ''
  if (seen.includes(type) || path === 'status') return []
  const { properties = {}, items, additionalProperties } = definitions[type] ?? schema
  const below = [
    ...Object.entries(properties).map(([name, one]) => [one, path ? `${path}.${name}` : name]),
    ...(items ? [[items, `${path}[]`]] : []),
    ...(additionalProperties ? [[additionalProperties, `${path}.*`]] : []),
  ]
  return [
    [path, type.split('.').at(-1)],
    ...below.flatMap(([one, at]) => fieldsOf(definitions, one, at as string, type ? [...seen, type] : seen)),
  ]
}

function expand(path: string): string[] {
  const [group, names] = /\{(.*?)\}/.exec(path) ?? []
  return group ? names.split(',').flatMap((name) => expand(path.replace(group, name))) : [path]
}

/** The fields of every version of each kind, by 'group/Kind'. */
function fieldsByKind(): Map<string, Map<string, string>> {
  const { definitions } = referenceJson<Loose>('k8s-1.36', 'swagger.json')
  const found = new Map<string, Map<string, string>>()
  for (const schema of Object.values<Loose>(definitions))
    for (const { group, kind } of schema['x-kubernetes-group-version-kind'] ?? [])
      if (!kind.endsWith('List'))
        found.set(`${group}/${kind}`, new Map([...(found.get(`${group}/${kind}`) ?? []), ...fieldsOf(definitions, schema)]))
  return found
}

const pathsFrom = (kind: string): string[][] =>
  links.flatMap(({ from, path }) => {
    if (from === 'pods') return kind === '/Pod' ? [expand(`spec.${path}`)] : []
    return from === 'any' || from.includes(kind) ? [expand(path)] : []
  })

t.test('the rows match the reference fields of the schemas', { skip: noReference }, async (t) => {
  const kinds = fieldsByKind()
  const sources = new Set(links.flatMap(({ from }) => (typeof from === 'string' ? '/Pod' : from)))
  const builtIn = [...sources].filter((kind) => groupOf(kind) !== 'gateway.networking.k8s.io')
  // A path with alternatives, such as `{a,b}.name`, is valid if at least one of its expansions is a field.
  const unknown = builtIn.flatMap((kind) => pathsFrom(kind).filter((paths) => !paths.some((path) => kinds.get(kind)?.has(path))))
  t.strictSame(unknown, [], 'each row names a field')
  for (const [kind, path] of templatePaths) t.equal(kinds.get(kind)?.get([...path, 'spec'].join('.')), 'PodSpec', kind)

  const withoutLinks = [
    // These are requests or records, and a component writes them.
    /^(\w+\.k8s\.io)?\/(Event|Binding|TokenRequest|IPAddress|VolumeAttachment|Endpoints|EndpointSlice|CSIStorageCapacity) /,
    /ResourceSlice .*nodeSelector$/,
    // These select among objects that need not exist yet, or are not objects.
    /(namespaceSelector|objectSelector|metric\.selector|clusterTrustBundle\.labelSelector|paramRef|paramRef\.selector)$/,
    /FlowSchema spec\.rules/,
    /NetworkPolicy .*\[]\.podSelector$/,
    // A workload's selector must match its own template.
    /^(apps|batch)\/\w+ spec(\.jobTemplate\.spec)?\.selector$/,
    // Only the program that the object configures gives these a meaning.
    /(IngressClass spec\.parameters|[bB]ackend\.resource)$/,
    /^scheduling\.k8s\.io\/(Workload|PodGroup) /,
  ]
  const uncovered = [...kinds].flatMap(([kind, fields]) => {
    const covered = pathsFrom(kind).flat()
    const template = templatePaths.get(kind)?.join('.')
    return [...fields]
      .filter(([, type]) => /(Reference|Ref|Subject|(Label|Node|ConfigMapKey|SecretKey|FileKey)Selector|EnvSource)$/.test(type))
      .filter(([path]) => !/metadata\.ownerReferences/.test(path) && !(template && path.startsWith(template)))
      .filter(([path]) => !covered.some((one) => one === path || one.startsWith(`${path}.`)))
      .map(([path]) => `${kind} ${path}`)
  })
  t.strictSame(
    uncovered.filter((field) => !withoutLinks.some((pattern) => pattern.test(field))),
    [],
    'each field with the type of a reference or a selector has a row',
  )
})
