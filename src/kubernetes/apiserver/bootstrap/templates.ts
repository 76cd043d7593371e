import { defined } from '../../../base/assert.js'
import { builtinRegistry } from '../../api/registry.js'
import { bootstrapPolicy } from '../authz/bootstrap-policy.js'
import { flowControlObjects } from '../flowcontrol/bootstrap-objects.js'
import { decodeAndDefault, encodeNew, kindOf, placeholders } from './encode.js'
import { withAggregatedRules } from './prefill.js'

/**
 * The JSON of each default RBAC and flow control object, and its stored form. A cluster in which one differs finds no template for it.
 * @public build.mjs imports it from dist/.
 */
export function bootstrapTemplates(): [given: string, template: string][] {
  const registry = builtinRegistry()
  return [...withAggregatedRules(bootstrapPolicy()), ...flowControlObjects].map((given) => {
    const kind = defined(kindOf(registry, given), `${given.kind} is served`)
    return [JSON.stringify(given), encodeNew(registry, kind, decodeAndDefault(registry, kind, given), placeholders)]
  })
}
