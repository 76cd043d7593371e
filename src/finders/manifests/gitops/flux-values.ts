/** Merges the `valuesFrom` and `values` of a HelmRelease, in helm-controller's order (upstream: fluxcd/pkg/chartutil). */
import { cloneJson, getOwn, isRecord, put } from '../../../base/records.js'
import type { Fields } from './fields.js'

/** A text for a `targetPath`. Helm's parser of --set gives it its type. */
export interface Assignment {
  readonly path: string
  readonly text: string
  readonly isLiteral: boolean
}

export interface Values {
  /** It has null where one of the pairs for --set and --set-string applies. */
  readonly tree: unknown
  readonly set: string[]
  readonly setString: string[]
}

/** The result shares the objects that only one side has. */
function merged(under: Fields, over: Fields): Fields {
  const result = { ...under }
  for (const [key, value] of Object.entries(over)) {
    const old = getOwn(under, key)
    put(result, key, isRecord(old) && isRecord(value) ? merged(old, value) : value)
  }
  return result
}

function assign(tree: Fields, path: string, value: unknown): void {
  const steps = path.match(/(\\.|[^.[\\])+|\[\d{1,5}]/g) ?? []
  let parent = tree
  for (const [i, step] of steps.entries()) {
    const key = step.replace(/^\[|]$|\\(.)/g, '$1')
    const old = getOwn(parent, key)
    const isList = steps[i + 1]?.startsWith('[')
    const container = isList ? (Array.isArray(old) ? old : []) : isRecord(old) ? old : {}
    put(parent, key, isList === undefined ? value : container)
    parent = container as Fields
  }
}

/**
 * A later source overrides an earlier one, and the inline values override all. But an assignment changes an object that only the inline
 * values have in place, and so overrides them there.
 */
export function mergeValues(sources: readonly ({ readonly values: Fields } | Assignment)[], given: Fields): Values {
  const inline = cloneJson(given)
  const assignments = new Map<unknown, Assignment>()
  let tree: Fields = {}
  for (const source of sources) {
    tree = merged(tree, 'values' in source ? source.values : inline)
    if ('values' in source) continue
    const placeholder = Symbol()
    assignments.set(placeholder, source)
    assign(tree, source.path, placeholder)
  }
  const pairs = { set: [] as string[], setString: [] as string[] }
  function extract(value: unknown): unknown {
    if (Array.isArray(value)) return Array.from(value, extract)
    if (isRecord(value)) return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, extract(one)]))
    const assignment = assignments.get(value)
    if (!assignment) return value ?? null
    const { path, text, isLiteral } = assignment
    if (isLiteral) pairs.setString.push(`${path}=${text.replace(/[\\,[\]{}]/g, '\\$&')}`)
    else if (/^(["']).*\1$/s.test(text)) pairs.setString.push(`${path}=${text.replace(/^["']+|["']+$/g, '')}`)
    else pairs.set.push(`${path}=${text}`)
    return null
  }
  return { tree: extract(merged(tree, inline)), ...pairs }
}
