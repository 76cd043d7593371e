/**
 * Finds which field of an outside resource, such as a bucket that a hunt's --check command lists, is its name, and which is the id that the
 * service gave it. A path names a field of the resource, such as 'status.VpcId'.
 */
import { columnPath, keyPath, type Resource } from './listing.js'

export const textAt = (resource: Resource | undefined, path: string | undefined): string | undefined => {
  const value = path === undefined ? undefined : resource?.fields.get(path)
  return value === undefined ? undefined : String(value)
}

/** Whether a path looks like that of an id, such as 'id', 'status.VpcId' or 'subnet_ids.0'. */
export const isIdPath = (path: string): boolean => /((^|[._/-])(id|ID|Id)|[a-z\d](Id|ID))s?(\.\d+)?$/.test(path)

/** Whether the path mentions what the list holds, as 'VpcId' does for 'Vpcs'. */
export function mentions(path: string, list: string): boolean {
  const plain = (text: string): string => text.toLowerCase().replace(/[_-]/g, '')
  const noun = plain(list.replace(/.*\./, '')).replace(/(ies|es|s)$/, '')
  return noun !== '' && plain(path).includes(noun)
}

const numbered = /^([a-z]+[-_/])+\d+(\.[a-z]+)?$/i
const timeLike = /\d:\d\d|\d{4}-\d\d-\d\d/
/** Returns a field's value without a leading 'NAME=', so that a column that reads 'id=7' gives the id 7. */
export const idAt = (resource: Resource | undefined, path: string | undefined): string | undefined =>
  textAt(resource, path)?.replace(/^\w+=(?=.)/, '')

const namePathOf = ({ fields, list }: Resource): string | undefined => {
  const paths = [...fields.keys()]
  return (
    paths.find((path) => /^(metadata\.)?name$/i.test(path)) ??
    paths.find((path) => /^[^.]*(name|identifier)$/i.test(path) && mentions(path, list)) ??
    paths.find((path) => /^tags\.name$/i.test(path))
  )
}

/** The fields that may hold the resource's own id, the most likely first. */
export function idPathsOf(resource: Resource): string[] {
  const { fields, list, line } = resource
  const paths = [...fields.keys()].filter((path) => !Array.isArray(fields.get(path)))
  if (line !== undefined) return paths
  const ids = paths.filter((path) => isIdPath(path) && !path.includes('.'))
  const own = ids.filter((path) => mentions(path, list) || mentions(list, path.replace(/_?id$/i, '')))
  const others = paths.filter((path) => /^(metadata\.)?(uu?id|guid|id)$/i.test(path))
  return [keyPath, ...others, ...own, ...(list ? [] : ids), namePathOf(resource) ?? []].flat().filter((path) => fields.has(path))
}

export interface Identity {
  /** The field with the id that the service or the operator generated. */
  readonly idPath: string | undefined
  /** The field with a name that is the same in every run. */
  readonly namePath: string | undefined
}

/** What the hunt knows about a text from the Kubernetes objects. */
export interface Known {
  /** The paths at which the workload wrote this text. */
  writtenAt(text: string): string[]
  /** The paths at which an object records this text, as a status does. */
  recordedAt(text: string): string[]
  /** Whether the text contains the name of one of the workload's objects. */
  isDerived(text: string): boolean
  /** Whether Kubernetes assigned the text, as it does a uid. */
  isAssigned(text: string): boolean
}

/** Whether a value that is equal in all runs is still a generated id, as when a mock counts from 1. Sizes, ports and versions are not. */
function isCounted(resource: Resource, path: string, known: Known): boolean {
  const text = idAt(resource, path) ?? ''
  const isNumber = /^\d+$/.test(text)
  if (!/\d/.test(text) || known.writtenAt(text).some((one) => !isNumber || isIdPath(one))) return false
  const name = /^(\w+)=/.exec(textAt(resource, path) ?? '')?.[1] ?? path
  const isOwnId = /^(metadata\.)?(uu?id|guid|id)$/i.test(name) || (isIdPath(name) && mentions(name, resource.list))
  const isFirst = path === keyPath || path === columnPath(0)
  const records = known.recordedAt(text)
  if (isOwnId || (records.some(isIdPath) && (!isNumber || isIdPath(name) || (isFirst && name === path)))) return true
  if (!numbered.test(text) || known.isDerived(text)) return false
  return records.length > 0 || (isFirst && name === path && resource.fields.size > 1)
}

/** Returns the fields that hold a resource's id and name. `versions` has the same resource from each run without faults. */
export function identityOf(versions: readonly Resource[], known: Known): Identity {
  const [first] = versions
  if (!first) return { idPath: undefined, namePath: undefined }
  const isSteady = (path: string): boolean => versions.every((one) => textAt(one, path) === textAt(first, path))
  const isGenerated = (path: string): boolean => {
    const text = idAt(first, path) ?? ''
    if (known.isAssigned(text)) return false
    if (isSteady(path)) return isCounted(first, path, known)
    return first.line === undefined || (!timeLike.test(text) && (text.length >= 4 || path === columnPath(0)))
  }
  const idPath = idPathsOf(first).find(isGenerated)
  const names = [namePathOf(first), keyPath, columnPath(0), 'id']
  return { idPath, namePath: names.find((path) => path && path !== idPath && first.fields.has(path) && isSteady(path)) }
}

/** Returns a resource's id and name for a report, as in 'b-17 (logs)'. `like` is the identity of another resource of the same list. */
export function labelOf(resource: Resource, like: Identity | undefined): string {
  if (resource.line !== undefined) return resource.line
  const paths = [
    [like?.idPath, ...idPathsOf(resource)],
    [like?.namePath, namePathOf(resource)],
  ].map((some) => some.find((path) => path && resource.fields.has(path)))
  const [id, name] = new Set(paths.flatMap((path) => textAt(resource, path) ?? []))
  if (id === undefined)
    return [...resource.fields]
      .slice(0, 3)
      .map(([path, value]) => `${path}=${value}`)
      .join(' ')
  return name === undefined ? id : `${id} (${name})`
}
