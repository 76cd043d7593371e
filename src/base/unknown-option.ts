/** The error for an option that a call does not have. Ignoring one can widen the call: a misspelled selector would select everything. */
import { CodedError } from './errors.js'
import { nearest } from './nearest.js'
import { isRecord } from './records.js'
import { formatPath, type Path } from './schema.js'

/** Such as `unknown option "node"; did you mean "nodes"?`. `path` ends with the unknown name, and `known` has the names beside it. */
export function describeUnknownOption(path: Path, known: readonly string[]): string {
  const meant = namesLike(String(path.at(-1)), known).map((name) => `"${formatPath([...path.slice(0, -1), name])}"`)
  const hint = meant.length > 0 ? `did you mean ${meant.join(' or ')}?` : `valid options: ${known.join(', ') || 'none'}`
  return `unknown option "${formatPath(path)}"; ${hint}`
}

/** Throws 'InvalidOption' if `options` is an object that sets a name outside `known`. `call` is such as 'client.list()'. */
export function refuseUnknownOptions(call: string, options: unknown, known: readonly string[]): void {
  if (!isRecord(options)) return
  const option = Object.keys(options).find((name) => options[name] !== undefined && !known.includes(name))
  if (option === undefined) return
  throw new CodedError('InvalidOption', `Cannot call ${call}: ${describeUnknownOption([option], known)}`, { details: { option } })
}

/** The known name that `given` misspells, or else those that it abbreviates, as `ns` and `selector` do. */
function namesLike(given: string, known: readonly string[]): string[] {
  const name = bare(given)
  const misspelled = name.length > 2 ? nearest(name, known.map(bare)) : undefined
  if (misspelled !== undefined) return known.filter((one) => bare(one) === misspelled)
  const abbreviation = new RegExp(`^${[...name].join('.*')}`)
  return name.length < 2 ? [] : known.filter((one) => abbreviation.test(bare(one)) || (name.length > 3 && bare(one).includes(name)))
}

const bare = (name: string): string => name.toLowerCase().replace(/[^a-z\d]/g, '')
