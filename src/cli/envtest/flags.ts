/** Reads the command line that envtest gives a launcher, and drops the flags that cannot change a test's result. */
import { type Component, component, type FlagType, flag } from '../../kubernetes/flags/flag.js'
import { readValues, splitArguments } from '../../kubernetes/flags/parse.js'

/** Each item is a reason, and the flags that it applies to by type, separated by spaces. */
type HarmlessFlags = readonly (readonly [because: string, names: Readonly<Partial<Record<FlagType, string>>>])[]

export type FlagTable = Component['acts']

export type Warn = (message: string) => void

/** A flag table in which each description is the reason why the flag has no effect. */
export const harmlessTable = (groups: HarmlessFlags): FlagTable =>
  Object.fromEntries(
    groups.flatMap(([because, types]) =>
      Object.entries(types).flatMap(([type, names]) =>
        names.split(/\s+/).map((name) => [name, flag(type as FlagType, '', { means: because })]),
      ),
    ),
  )

/** Splits arguments as Go's flag libraries do. The empty arguments and values that envtest's templates produce count as absent. */
export function readArguments(program: Component, args: readonly string[]): Record<string, string> {
  const joined: string[] = []
  for (const arg of args.filter(Boolean))
    joined.push(!arg.startsWith('-') && /^-[^=]+$/.test(joined.at(-1) ?? '') ? `${joined.pop()}=${arg}` : arg)
  const hyphenated = joined.map((arg) => arg.replace(/^[^=]+/, (name) => name.replaceAll('_', '-')))
  const isKnown = (name: string): boolean => [program.acts, program.agrees, program.refused].some((table) => Object.hasOwn(table, name))
  const given = Object.entries(splitArguments(program, hyphenated)).filter(([name, value]) => value !== '' || !isKnown(name))
  return Object.fromEntries(given.map(([name, value]) => [name, isBoolean(program, name) ? goBoolean(value) : value]))
}

const isBoolean = ({ acts, agrees }: Component, name: string): boolean =>
  acts[name]?.form === 'boolean' || ['true', 'false'].includes(agrees[name]?.value ?? '')

const goBoolean = (value: string): string => (/^(1|t|true)$/i.test(value) ? 'true' : /^(0|f|false)$/i.test(value) ? 'false' : value)

/** Returns the other flags. A harmless flag must still have a valid value, as upstream. Throws 'InvalidOption'. */
export function dropHarmless(
  program: string,
  harmless: FlagTable,
  given: Readonly<Record<string, string>>,
  warn: Warn,
): Record<string, string> {
  const kept = { ...given }
  for (const [name, { means }] of Object.entries(harmless)) {
    if (given[name] === undefined) continue
    readValues(component(program, harmless, {}, []), { [name]: given[name] }, [])
    warn(`--${name}=${given[name]} has no effect: ${means}`)
    delete kept[name]
  }
  return kept
}
