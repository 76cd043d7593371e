/**
 * The CEL functions that a release refuses in new expressions. As upstream, a library becomes usable one release after it was added, so
 * that a stored expression survives a rollback (apiserver's pkg/cel/environment/base.go).
 */
import { type KubernetesVersion, minorOf } from '../../../base/kubernetes-version.js'
import type { Environment } from './environment.js'

/** The libraries that the oldest served release cannot use yet, with the minor release that added them. */
const libraries = [
  {
    added: 34,
    functions: ['slice', 'flatten', 'sort', '@sortByAssociatedKeys', 'lists.range', 'reverse', 'distinct'],
    macros: ['sortBy:2'],
  },
]

let unusable: typeof libraries = []
let minor = minorOf()

/**
 * Calls `validate`, which must be synchronous. The expressions that it compiles are new expressions of this release. The release is not a
 * parameter of compile(), because every validator between an object and its expressions would have to pass it on.
 */
export function withNewExpressionsOf<T>(release: KubernetesVersion, validate: () => T): T {
  const outer = { unusable, minor }
  minor = minorOf(release)
  unusable = libraries.filter(({ added }) => added >= minor)
  try {
    return validate()
  } finally {
    unusable = outer.unusable
    minor = outer.minor
  }
}

/** Whether cost estimates now assume the length limit of an object's name. */
export const boundsNames = (): boolean => minor >= 37

/** Whether compile() now lacks some functions, so that its results must not be shared through a cache. */
export const isRestricted = (): boolean => unusable.length > 0

export function restricted(environment: Environment): Environment {
  if (!isRestricted()) return environment
  const names = unusable.flatMap(({ functions }) => functions)
  return {
    ...environment,
    functions: new Map([...environment.functions].filter(([name]) => !names.includes(name))),
    macros: { ...environment.macros, ...Object.fromEntries(unusable.flatMap(({ macros }) => macros.map((name) => [name, undefined]))) },
  }
}
