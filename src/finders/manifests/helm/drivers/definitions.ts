/** Decides which APIs the temporary cluster serves besides the built-in ones. */

import { CodedError } from '../../../../base/errors.js'
import { apiVersionOf, type KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { builtinRegistry, type ServedApis } from '../../../../kubernetes/api/registry.js'
import { defines, groupOf, type KindRef, kindsDefinedBy } from '../../objects.js'
import { intendedKind } from '../../refusal.js'

/** The kind to define for an API version that was given without one. Discovery lists an API version only if it has a kind. */
const placeholderKind = 'TroupePlaceholder'

const namesOf = (kinds: readonly KindRef[]): Set<string> =>
  new Set(kinds.flatMap(({ apiVersion, kind }) => [apiVersion, `${apiVersion}/${kind}`]))

export class Definitions {
  readonly #builtIn: readonly KindRef[]
  readonly #builtInGroups: ReadonlySet<string>
  readonly #input: readonly KubeObject[]
  readonly #defined: readonly KindRef[]

  /** `input` has the objects of the charts, and those beside them. */
  constructor(apis: ServedApis, input: readonly KubeObject[]) {
    const kinds = builtinRegistry(apis).kinds()
    this.#builtIn = kinds.map((one) => ({ apiVersion: apiVersionOf(one), kind: one.kind }))
    this.#builtInGroups = new Set(this.#builtIn.map(groupOf))
    this.#input = input
    this.#defined = input.flatMap(kindsDefinedBy)
  }

  /** Whether the user's cluster may have a CRD for this kind, although the input has none. */
  isAssumable(one: KindRef): boolean {
    return this.#lacks(one) && !intendedKind(one, this.#builtIn, this.#defined)
  }

  /** The kinds that need a CRD so that the cluster serves these APIs. Throws 'InvalidOption' for an API that no CRD can provide. */
  kindsFor(apis: readonly string[]): KindRef[] {
    const served = namesOf(this.#builtIn)
    const kinds = apis.flatMap((api): KindRef[] => {
      if (served.has(api)) return []
      const [group, version, kind = placeholderKind] = api.split('/')
      const apiVersion = `${group}/${version}`
      if (/^[a-z\d.-]+\/[a-z][a-z\d-]*(\/[A-Za-z][A-Za-z\d]*)?$/.test(api) && this.#isCustom(apiVersion)) return [{ apiVersion, kind }]
      const expected =
        'It must be built into this version of Kubernetes, or be a custom API such as monitoring.coreos.com/v1/ServiceMonitor'
      throw new CodedError('InvalidOption', `Cannot serve the API version "${api}". ${expected}`, { details: { option: 'apiVersions' } })
    })
    return kinds.filter((one) => this.#lacks(one))
  }

  /** The custom APIs among `tested` that neither the input nor the `assumed` kinds provide. */
  absentAmong(tested: readonly string[], assumed: readonly KindRef[]): string[] {
    const served = namesOf([...this.#defined, ...assumed])
    return tested.filter((api) => this.#isCustom(api) && !served.has(api))
  }

  #isCustom(apiVersion: string): boolean {
    const group = groupOf({ apiVersion })
    return group.includes('.') && !this.#builtInGroups.has(group)
  }

  #lacks(one: KindRef): boolean {
    return this.#isCustom(one.apiVersion) && !this.#input.some((object) => defines(object, one))
  }
}
