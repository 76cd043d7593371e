/** One generated write, as data that does not depend on a server, and the HTTP request that it becomes. */
import type { Loose } from '../../kubernetes/apiserver/golden/replay.js'
import { type Edit, printEdit, withEdit } from './edits.js'
import { collectionOf, type Sample } from './samples.js'

export interface Step {
  /** `update` edits the live object, and `replace` the sample. Both are a PUT. */
  readonly verb: 'create' | 'update' | 'replace' | 'apply' | 'merge' | 'strategic' | 'json' | 'delete'
  readonly sample: Sample
  readonly edits: readonly Edit[]
  readonly subresource?: string
  /** An apply has only the edited fields, and not the whole sample. */
  readonly isPartial?: boolean
  readonly query: Readonly<Record<string, string>>
}

interface Request {
  readonly method: string
  readonly body?: unknown
  readonly type?: string
}

export const objectPathOf = ({ kind, object }: Sample): string => `${collectionOf(kind)}/${object.metadata.name}`

export function urlOf({ verb, sample, subresource, query }: Step): string {
  const path = verb === 'create' ? collectionOf(sample.kind) : objectPathOf(sample)
  return `${path}${subresource ? `/${subresource}` : ''}?${new URLSearchParams(query)}`
}

/** Adds the edited fields to `start`. An edit inside a list brings the sample's whole list. */
function onlyEdited({ sample, edits }: Step, start: object, removed: null | undefined): object {
  return edits.reduce((all, { path, value = removed }) => {
    const index = path.findIndex((key) => typeof key === 'number')
    if (index < 0) return withEdit(all, { path, value })
    const listPath = path.slice(0, index)
    const list = listPath.reduce((parent, key) => parent?.[key], sample.object)
    const inList = { path: path.slice(index), value: typeof path.at(-1) === 'number' ? (value ?? undefined) : value }
    return withEdit(all, { path: listPath, value: withEdit(list, inList) })
  }, start)
}

const operationOf = ({ path, value }: Edit): object => ({
  op: value === undefined ? 'remove' : typeof path.at(-1) === 'number' ? 'replace' : 'add',
  path: path.map((key) => `/${String(key).replaceAll('/', '~1')}`).join(''),
  value,
})

export function requestOf(step: Step, live: Loose): Request {
  const { verb, sample, edits, subresource } = step
  const { status, ...withoutStatus } = sample.object
  const base = subresource ? sample.object : withoutStatus
  const edited = (object: object): object => edits.reduce(withEdit, object)
  switch (verb) {
    case 'create':
      return { method: 'POST', body: edited(base) }
    case 'update':
      return { method: 'PUT', body: edited({ ...(live ?? base), ...(subresource && status && { status }) }) }
    case 'replace':
      return { method: 'PUT', body: edited({ ...base, metadata: { ...base.metadata, resourceVersion: live?.metadata.resourceVersion } }) }
    case 'apply': {
      const { apiVersion, kind } = subresource === 'scale' ? { apiVersion: 'autoscaling/v1', kind: 'Scale' } : base
      const body = step.isPartial ? onlyEdited(step, { apiVersion, kind, metadata: { name: base.metadata.name } }, undefined) : edited(base)
      return { method: 'PATCH', type: 'apply-patch+yaml', body }
    }
    case 'merge':
      return { method: 'PATCH', type: 'merge-patch+json', body: onlyEdited(step, {}, null) }
    case 'strategic':
      return { method: 'PATCH', type: 'strategic-merge-patch+json', body: onlyEdited(step, {}, null) }
    case 'json':
      return { method: 'PATCH', type: 'json-patch+json', body: edits.map(operationOf) }
    case 'delete':
      return { method: 'DELETE' }
  }
}

export function printStep({ verb, sample, subresource, query, isPartial, edits }: Step): string {
  const target = `${sample.title}${subresource ? `/${subresource}` : ''}?${new URLSearchParams(query)}`
  return `${verb} ${target} ${isPartial ? 'only ' : ''}${edits.map(printEdit).join(', ')}`.trim()
}
