/** Validates the `addons` and `addonOptions` options. */
import { CodedError } from '../../../base/errors.js'
import { anything, convert, formatPath, object, parse } from '../../../base/schema.js'
import type { AddonDefinition, AddonOption } from './definition.js'
import { isAddonEnabled, namesOf } from './names.js'

interface AddonChoice {
  readonly addons?: string | readonly string[] | undefined
  readonly addonOptions?: Readonly<Record<string, unknown>> | undefined
}

export interface SelectedAddon {
  readonly definition: AddonDefinition
  readonly options: Readonly<Record<string, unknown>>
}

function refuse(option: string, problem: string): never {
  throw new CodedError('InvalidOption', `Cannot start a cluster: ${problem}`, { details: { option } })
}

/** Throws 'InvalidOption'. */
export function selectAddons(catalog: readonly AddonDefinition[], { addons, addonOptions }: AddonChoice): SelectedAddon[] {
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
  // The message leaves out the value, which may contain a password.
  const schemaOf = (option: AddonOption) =>
    convert(
      anything,
      (value, fail) => (typeof value === 'object' ? undefined : option.parse(String(value))) ?? fail(`must be ${option.expected}`),
    )
  const schema = object(Object.fromEntries(Object.entries(options).map(([name, option]) => [name, schemaOf(option)])))
  return parse(schema, given, (problem) => {
    const name = formatPath([addon, ...problem.path])
    if (problem.type === 'unknown-field')
      refuse('addonOptions', `unknown add-on option ${name}. Valid options: ${problem.known.join(', ') || 'none'}`)
    return refuse('addonOptions', `${problem.type === 'rule' ? 'the add-on option ' : 'addonOptions.'}${name} ${problem.message}`)
  })
}
