/**
 * The allowed values of enum fields, which `kubectl explain` shows. The table has a `# PACKAGE` line for each package, followed by one
 * `NAME=VALUE,VALUE` line for each type.
 */
import { enums } from '../generated/enums.js'

const core = 'io.k8s.api.core.v1'
/** Values by package and name of the Go type. */
let known: ReadonlyMap<string, readonly string[]> | undefined

/**
 * Returns the enum values of a Go type, such as `v1.RestartPolicy`, that is used in the named definition. Returns undefined if it is not an
 * enum.
 */
export function enumValuesOf(goName: string, definition: string): readonly string[] | undefined {
  known ??= parse()
  const name = goName.slice(goName.lastIndexOf('.') + 1)
  const own = definition.slice(0, definition.lastIndexOf('.'))
  // A type that is not in the definition's own package is looked up in core/v1.
  return known.get(`${own}.${name}`) ?? known.get(`${core}.${name}`)
}

function parse(): ReadonlyMap<string, readonly string[]> {
  const all = new Map<string, readonly string[]>()
  let of = ''
  for (const line of enums.split('\n')) {
    const [name = '', values = ''] = line.split('=')
    if (line.startsWith('# ')) of = line.slice(2)
    else all.set(`${of}.${name}`, values.split(','))
  }
  return all
}
