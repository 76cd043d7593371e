/** Chaos Mesh reads null, an empty string and an empty list as an absent field. Templates often produce them. */
import { show } from '../../checks/report/parts.js'

/** Their keys are the user's, and an empty string is a value. */
const maps = /^((label|annotation|field|node)Selectors|pods|queries|(request_|response_)?headers)$/

function isEmpty(name: string, value: unknown): boolean {
  // Without a selector, HTTPChaos would act on the API server.
  if (name === 'selector') return value === null
  if (value === '') return name !== 'body'
  return value === null || (Array.isArray(value) ? value.length === 0 : maps.test(name) && show(value) === '{}')
}

/** A copy of a spec without such fields. Leaving one out can widen a fault, so each adds to `warnings`. */
export function withoutEmptyFields(spec: unknown, path: string, warnings: string[]): unknown {
  if (Array.isArray(spec)) return spec.map((item, i) => withoutEmptyFields(item, `${path}[${i}]`, warnings))
  if (typeof spec !== 'object' || spec === null) return spec
  const fields = Object.entries(spec).flatMap(([name, value]) => {
    if (!isEmpty(name, value)) return [[name, maps.test(name) ? value : withoutEmptyFields(value, `${path}.${name}`, warnings)]]
    // Chaos Mesh's own examples leave `value` empty, and a mode that needs it is refused.
    if (name !== 'value') warnings.push(`${path}.${name} is empty, so it counts as not set and does not limit the fault`)
    return []
  })
  return Object.fromEntries(fields)
}
