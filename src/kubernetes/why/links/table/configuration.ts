/** The links from a pod to ConfigMaps and Secrets, to their keys, and to the files and variables that come from them. */

import { pushAll } from '../../../../base/lists.js'
import { memoized } from '../../../../base/memo.js'
import { rootCaConfigMap } from '../../../api/meta/controller-defaults.js'
import type { Effect, Link, LinkView, Site } from '../link.js'
import { listAt, textsOf, valueAt } from '../sites.js'
import { containerAt, eachContainer, isMounted, isVolumeKept } from './pod-parts.js'

/** The keys of a ConfigMap or a Secret. A manifest can also have `stringData`. */
export const keysOf = (object: unknown): string[] =>
  ['data', 'binaryData', 'stringData'].flatMap((field) => Object.keys(valueAt(object, [field]) ?? {}))

const storedKeysOf = memoized((object: object): string[] => keysOf(object))

/** Many sources can name one large ConfigMap. Beyond this many files or variables, they count as unknown. */
const partsMax = 10_000

const sources = [
  { kind: 'ConfigMap', field: 'configMap', nameInVolume: 'name' },
  { kind: 'Secret', field: 'secret', nameInVolume: 'secretName' },
] as const

const ofVariable = (site: Site): Effect => (site.beside('optional') ? 'optional' : 'blocks')
const ofVolume = (site: Site, optional: string): Effect => (site.beside(optional) || !isMounted(site) ? 'optional' : 'blocks')

function linksToSource({ kind, field, nameInVolume }: (typeof sources)[number]): Link[] {
  const common = { from: 'pods', to: { group: '', kind }, reason: 'MissingSource', consequence: 'a new pod cannot start' } as const
  const inVolume = (path: string, name: string): Link[] => [
    {
      ...common,
      path: `${path}.${name}`,
      by: 'name',
      // A controller publishes the root CA in every namespace.
      when: (site) => isVolumeKept(site) && site.value !== rootCaConfigMap.name,
      effect: (site) => ofVolume(site, 'optional'),
      neededFor: 'volumes',
    },
    {
      ...common,
      path: `${path}.items[].key`,
      by: 'key',
      of: `../${name}`,
      members: storedKeysOf,
      when: (site) => isVolumeKept(site) && site.beside(`../${name}`) !== rootCaConfigMap.name,
      effect: (site) => ofVolume(site, '../optional'),
      neededFor: 'volumes',
    },
  ]
  const inVariable = { ...common, effect: ofVariable, neededFor: 'container' } as const
  const keyRef = `${eachContainer}.env[].valueFrom.${field}KeyRef`
  return [
    ...inVolume(`volumes[].${field}`, nameInVolume),
    ...inVolume(`volumes[].projected.sources[].${field}`, 'name'),
    { ...inVariable, path: `${eachContainer}.envFrom[].${field}Ref.name`, by: 'name' },
    { ...inVariable, path: `${keyRef}.name`, by: 'name' },
    { ...inVariable, path: `${keyRef}.key`, by: 'key', of: 'name', members: storedKeysOf },
  ]
}

/** The links to ConfigMaps and Secrets, and to their keys. */
export const sourceLinks: readonly Link[] = sources.flatMap(linksToSource)

/** Returns the keys of the named ConfigMap or Secret, or undefined if it is missing or may not be read. */
async function keysIn(view: LinkView, { source }: Site, kind: string, name: unknown): Promise<string[] | undefined> {
  const found = await view.get({ group: '', kind, namespace: source.namespace, name: String(name) })
  return typeof found === 'object' ? storedKeysOf(found) : undefined
}

/** The files and directories of a mount's volume. Undefined unless they all come from ConfigMaps and Secrets that can be read. */
async function filesOf(site: Site, view: LinkView): Promise<string[] | undefined> {
  const volume = listAt(site.pod, 'volumes').find((one) => valueAt(one, ['name']) === site.beside('name'))
  const projected = listAt(volume, 'projected', 'sources')
  const files: string[] = []
  for (const holder of projected.length > 0 ? projected : [volume]) {
    const source = sources.find(({ field }) => valueAt(holder, [field]))
    if (!source) return undefined
    const items = textsOf(listAt(holder, source.field, 'items'), 'path')
    const name = valueAt(holder, [source.field, holder === volume ? source.nameInVolume : 'name'])
    const own = items.length > 0 ? items : await keysIn(view, site, source.kind, name)
    if (!own) return undefined
    pushAll(files, own)
    if (files.length > partsMax) return undefined
  }
  return files.flatMap((file) => withFolders(stepsOf(file).join('/')))
}

/** The path and each folder above it, from the top. */
const withFolders = (path: string): string[] => [...`${path}/`.matchAll(/\//g)].map(({ index }) => path.slice(0, index))

const stepsOf = (path: string): string[] => path.split('/').filter((step) => step !== '' && step !== '.')

/** The variables that the kubelet can expand at the site. A variable's value can use only those before it. */
async function variablesAt(site: Site, view: LinkView): Promise<string[] | undefined> {
  const container = containerAt(site)
  const env = listAt(container, 'env')
  const names = textsOf(site.path.at(-1) === 'value' ? env.slice(0, Number(site.path.at(-2))) : env, 'name')
  for (const entry of listAt(container, 'envFrom'))
    for (const { kind, field } of sources) {
      const name = valueAt(entry, [`${field}Ref`, 'name'])
      const keys = name ? await keysIn(view, site, kind, name) : []
      if (!keys) return undefined
      for (const key of keys) names.push(`${valueAt(entry, ['prefix']) ?? ''}${key}`)
      if (names.length > partsMax) return undefined
    }
  return names
}

/** Matches the variables that the kubelet adds for each Service. */
const serviceVariable = /_SERVICE_(HOST|PORT)|_PORT_\d+_(TCP|UDP|SCTP)/

/** The names in `$(NAME)` references. Only capitals count, because `$(date)` may be shell syntax. `$$` is an escaped dollar sign. */
const variablesIn = ({ value }: Site): string[] => [
  ...new Set(
    [...String(value).matchAll(/\$\$|\$\(([A-Z_][A-Z\d_]*)\)/g)].flatMap(([, name]) => (name && !serviceVariable.test(name) ? name : [])),
  ),
]

/** Whether the value may be a password that contains `$(` by chance. It is then not checked, because a message would quote part of it. */
const mayBeLiteralPassword = (site: Site): boolean =>
  /pass|pwd|secret|token|key|credential|auth/i.test(String(site.beside('name'))) && !/^\$\(\w+\)$/.test(String(site.value))

const variable = {
  from: 'pods',
  by: 'part',
  noun: 'variable',
  lack: 'is not defined before it',
  parts: variablesAt,
  named: variablesIn,
} as const
const unexpanded = { ...variable, effect: 'note', consequence: 'the container gets the text unexpanded' } as const

export const configurationLinks: readonly Link[] = [
  ...sourceLinks,
  {
    from: 'pods',
    path: `${eachContainer}.volumeMounts[].subPath`,
    by: 'part',
    noun: 'file',
    lack: 'its volume does not have',
    parts: filesOf,
    named: ({ value }) => [stepsOf(String(value)).join('/')].filter(Boolean),
    effect: 'note',
    consequence: 'an empty directory is mounted instead',
  },
  { ...unexpanded, path: `${eachContainer}.env[].value`, when: (site) => !mayBeLiteralPassword(site) },
  { ...unexpanded, path: `${eachContainer}.{command,args}[]` },
  { ...variable, path: `${eachContainer}.volumeMounts[].subPathExpr`, effect: 'note', consequence: 'the container cannot be created' },
]
