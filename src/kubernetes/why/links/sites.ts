/** Finds the occurrences of a link's field in an object. The object need not be valid. */
import { getOwn, isRecord } from '../../../base/records.js'
import type { ApiObject } from '../../api/meta/object.js'
import type { PodSpec } from '../../api/types/core-v1.js'
import { formatPath } from '../changes.js'
import type { ObjectName } from '../explanation.js'
import type { FieldPath, Link, LinkView, PerSite, Site, Type } from './link.js'

const inTemplate = ['spec', 'template']

/** Where each kind has the metadata and spec of its pods. */
export const templatePaths: ReadonlyMap<string, FieldPath> = new Map([
  ['/Pod', []],
  ['/PodTemplate', ['template']],
  ['/ReplicationController', inTemplate],
  ['apps/DaemonSet', inTemplate],
  ['apps/Deployment', inTemplate],
  ['apps/ReplicaSet', inTemplate],
  ['apps/StatefulSet', inTemplate],
  ['batch/CronJob', ['spec', 'jobTemplate', ...inTemplate]],
  ['batch/Job', inTemplate],
])

export const keyOfType = ({ group, kind }: Type): string => `${group}/${kind}`

/** The reverse of `keyOfType`. */
export function typeOfKey(key: string): Type {
  const [group = '', kind = ''] = key.split('/')
  return { group, kind }
}

export const groupOf = (apiVersion: string): string => (apiVersion.includes('/') ? (apiVersion.split('/')[0] ?? '') : '')

export const nameOf = ({ group, kind }: Type, { metadata }: ApiObject): ObjectName => ({
  group,
  kind,
  namespace: metadata.namespace ?? '',
  name: metadata.name,
})

export function valueAt(root: unknown, path: FieldPath): unknown {
  let value = root
  for (const step of path) value = Array.isArray(value) ? value[Number(step)] : isRecord(value) ? getOwn(value, String(step)) : undefined
  return value
}

/** Returns the list at `path`, or an empty list if the value there is not a list. */
export function listAt(root: unknown, ...path: FieldPath): unknown[] {
  const value = valueAt(root, path)
  return Array.isArray(value) ? value : []
}

/** Returns the value at `path` in each item, leaving out the values that are not strings. */
export const textsOf = (items: readonly unknown[], ...path: FieldPath): string[] =>
  items.map((item) => valueAt(item, path)).filter((value) => typeof value === 'string')

export const fieldText = (path: FieldPath): string =>
  formatPath(path.map((step) => (typeof step === 'number' ? { element: String(step) } : step)))

export const atSite = <T>(value: PerSite<T>, site: Site): T => (typeof value === 'function' ? (value as (site: Site) => T)(site) : value)

export function sitesOf(link: Link, source: ObjectName, object: ApiObject, view?: LinkView): Site[] {
  const root = rootOf(link, keyOfType(source))
  if (!root) return []
  const pod = link.from === 'pods' ? (valueAt(object, root) as PodSpec) : undefined
  let paths = [root]
  for (const step of link.path.replaceAll('[]', '.[]').split('.')) paths = paths.flatMap((path) => below(object, path, step))
  return paths
    .slice(0, view?.sitesToFollow?.(object, paths.length))
    .map((path): Site => ({ object, source, path, pod, value: valueAt(object, path), beside: (other) => beside(object, path, other) }))
    .filter((site) => site.value !== '' && (link.when?.(site) ?? true))
}

function rootOf({ from }: Link, kind: string): FieldPath | undefined {
  if (from !== 'pods') return from === 'any' || from.includes(kind) ? [] : undefined
  const template = templatePaths.get(kind)
  return template && [...template, 'spec']
}

function below(object: ApiObject, path: FieldPath, step: string): FieldPath[] {
  const value = valueAt(object, path)
  const elements = Array.isArray(value) ? [...value.keys()] : []
  const keys = step === '[]' ? elements : step === '*' ? Object.keys(isRecord(value) ? value : {}) : step.replace(/[{}]/g, '').split(',')
  return keys.flatMap((key) => ((valueAt(value, [key]) ?? null) === null ? [] : [[...path, key]]))
}

function beside(object: ApiObject, path: FieldPath, other: string): unknown {
  const steps = other.split('../')
  let parent = path
  for (const _ of steps) parent = parent.slice(0, typeof parent.at(-1) === 'number' ? -2 : -1)
  return valueAt(object, [...parent, ...(steps.at(-1) ?? '').split('.')])
}

export const textBeside = (site: Site, path: string): string | undefined => {
  const value = site.beside(path)
  return typeof value === 'string' ? value : undefined
}

/** Reads the kind from a reference with the fields `kind` and `apiVersion`, `apiGroup` or `group`. `fallback` has their defaults. */
export const referencedType =
  (fallback: Partial<Type> = {}) =>
  (site: Site): Type | undefined => {
    const kind = textBeside(site, 'kind') || fallback.kind
    const apiVersion = textBeside(site, 'apiVersion')
    const group = apiVersion ? groupOf(apiVersion) : (textBeside(site, 'apiGroup') ?? textBeside(site, 'group') ?? fallback.group ?? '')
    return kind ? { group, kind } : undefined
  }

/** Reads the target's namespace from the `namespace` field of the same reference. */
export const namespaceBeside = (site: Site): string | undefined => textBeside(site, 'namespace') || undefined
