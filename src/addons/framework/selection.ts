/** Validates the `addons` and `addonOptions` options. */
import { CodedError } from '../../base/errors.js'
import { getOwn } from '../../base/records.js'
import type { ClusterOptions } from '../../cluster/options.js'
import type { AddonDefinition } from './definition.js'
import { isAddonEnabled, namesOf } from './names.js'

export interface SelectedAddon {
  readonly definition: AddonDefinition
  readonly options: Readonly<Record<string, unknown>>
}

function refuse(option: string, problem: string): never {
  throw new CodedError('InvalidOption', `Cannot start a cluster: ${problem}`, { details: { option } })
}

/** Throws 'InvalidOption'. */
export function selectAddons(
  catalog: readonly AddonDefinition[],
  { addons, addonOptions }: Pick<ClusterOptions, 'addons' | 'addonOptions'>,
): SelectedAddon[] {
  const known = catalog.map(({ name }) => name)
  for (const name of namesOf(addons))
    if (name !== 'all' && !known.includes(name))
      refuse('addons', `unknown add-on ${JSON.stringify(name)}. Use all, none, or a list of: ${known.join(', ')}`)
  const enabled = catalog.filter(({ name }) => isAddonEnabled(addons, name))
  for (const name of Object.keys(addonOptions || {}))
    if (!enabled.some((one) => one.name === name))
      refuse('addonOptions', `there are options for ${JSON.stringify(name)}, which is not an enabled add-on`)
  return enabled.map((definition) => ({ definition, options: parseOptions(definition, addonOptions?.[definition.name] ?? {}) }))
}

function parseOptions({ name: addon, options = {} }: AddonDefinition, given: unknown): Record<string, unknown> {
  if (typeof given !== 'object' || Array.isArray(given)) refuse('addonOptions', `addonOptions.${addon} must be an object`)
  const parsed: Record<string, unknown> = {}
  for (const [name, value] of Object.entries(given ?? {})) {
    const option = getOwn(options, name)
    if (!option)
      refuse('addonOptions', `unknown add-on option ${addon}.${name}. Valid options: ${Object.keys(options).join(', ') || 'none'}`)
    if (value === undefined) continue
    parsed[name] = typeof value === 'object' ? undefined : option.parse(String(value))
    // The value is not shown, because it may contain a password.
    if (parsed[name] === undefined) refuse('addonOptions', `the add-on option ${addon}.${name} must be ${option.expected}`)
  }
  return parsed
}
