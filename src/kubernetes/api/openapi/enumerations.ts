/**
 * The allowed values of enum fields, which `kubectl explain` shows. The table has a `# PACKAGE` line for each package, followed by one
 * `NAME=VALUE,VALUE` line for each type.
 */
import { defaultKubernetesVersion, type KubernetesVersion } from '../../../base/kubernetes-version.js'
import { enums } from '../generated/enums.js'
import { changesIn, withChanges } from '../releases.js'

const core = 'io.k8s.api.core.v1'
/** For each release, the values by package and name of the Go type. */
const parsed: Partial<Record<KubernetesVersion, ReadonlyMap<string, readonly string[]>>> = {}

/**
 * Returns the enum values of a Go type, such as `v1.RestartPolicy`, that is used in the named definition. Returns undefined if it is not an
 * enum.
 */
export function enumValuesOf(goName: string, definition: string, release = defaultKubernetesVersion): readonly string[] | undefined {
  const known = (parsed[release] ??= parse(release))
  const name = goName.slice(goName.lastIndexOf('.') + 1)
  const own = definition.slice(0, definition.lastIndexOf('.'))
  // A type that is not in the definition's own package is looked up in core/v1.
  return known.get(`${own}.${name}`) ?? known.get(`${core}.${name}`)
}

function parse(release: KubernetesVersion): ReadonlyMap<string, readonly string[]> {
  const all = new Map<string, readonly string[]>()
  let of = ''
  for (const line of withChanges(enums, changesIn(release)?.enums).split('\n')) {
    const [name = '', values = ''] = line.split('=')
    if (line.startsWith('# ')) of = line.slice(2)
    else all.set(`${of}.${name}`, values.split(','))
  }
  return all
}
