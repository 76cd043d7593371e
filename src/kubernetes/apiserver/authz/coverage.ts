/**
 * Finds the permissions of one set of RBAC rules that another does not cover (rbac validation.Covers). A rule grants every combination of
 * its groups, resources, verbs and names, so a rule of a few kilobytes can grant billions. They are therefore never listed in full.
 */
import type { PolicyRule } from './authorizer.js'
import { matches, pathMatches } from './rules.js'

/** The search ends when the names in the permissions that it has found are this long. */
const foundCharactersMax = 256 * 1024

/** One of the lists of a rule. */
interface Dimension {
  readonly list: 'apiGroups' | 'resources' | 'verbs' | 'resourceNames' | 'nonResourceURLs'
  /** `value` is undefined for a rule without resourceNames, which grants every name. */
  readonly covers: (allowed: readonly string[], value: string | undefined) => boolean
}

const verbs: Dimension = { list: 'verbs', covers: (allowed, verb = '') => matches(allowed, verb) }
const ofResources: readonly Dimension[] = [
  { list: 'apiGroups', covers: (allowed, group = '') => matches(allowed, group) },
  { list: 'resources', covers: (allowed, resource = '') => coversResource(allowed, resource) },
  verbs,
  { list: 'resourceNames', covers: (allowed, name) => allowed.length === 0 || (name !== undefined && allowed.includes(name)) },
]
const ofUrls: readonly Dimension[] = [{ list: 'nonResourceURLs', covers: (allowed, url = '') => pathMatches(allowed, url) }, verbs]

function coversResource(allowed: readonly string[], resource: string): boolean {
  const slash = resource.indexOf('/')
  return matches(allowed, resource) || (slash >= 0 && allowed.includes(`*${resource.slice(slash)}`))
}

/** Returns the first permissions of `wanted` that `held` does not cover, as one rule per verb, group, resource and name. */
export function uncovered(held: readonly PolicyRule[], wanted: readonly PolicyRule[]): PolicyRule[] {
  const found: PolicyRule[] = []
  let characters = 0
  for (const rule of wanted)
    for (const dimensions of [ofResources, ofUrls])
      for (const permission of uncoveredIn(rule, dimensions, held)) {
        found.push(permission)
        characters += JSON.stringify(Object.values(permission)).length
        if (characters > foundCharactersMax) return found
      }
  return found
}

/** Chooses a value from one list after the other, and keeps the held rules that cover all choices so far. */
function uncoveredIn(rule: PolicyRule, dimensions: readonly Dimension[], held: readonly PolicyRule[]): Iterable<PolicyRule> {
  /** Each depth and set of held rules below which everything is covered. Other values that leave the same rules need no search. */
  const covered = new Set<string>()

  function* search(depth: number, holders: readonly number[], chosen: Partial<PolicyRule>): Generator<PolicyRule> {
    const dimension = dimensions[depth]
    if (!dimension) {
      if (holders.length === 0) yield { verbs: [], ...chosen }
      return
    }
    const state = `${depth} ${holders}`
    if (covered.has(state)) return
    const { list, covers } = dimension
    const values = list === 'resourceNames' && !rule.resourceNames?.length ? [undefined] : (rule[list] ?? [])
    let isCovered = true
    for (const value of values) {
      const remaining = holders.filter((index) => covers(held[index]?.[list] ?? [], value))
      for (const permission of search(depth + 1, remaining, value === undefined ? chosen : { ...chosen, [list]: [value] })) {
        isCovered = false
        yield permission
      }
    }
    if (isCovered) covered.add(state)
  }

  return search(0, [...held.keys()], {})
}
