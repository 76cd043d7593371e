/** Reads the feature gates and API versions of the user's cluster from the flags of its kube-apiserver. */

import { CodedError } from '../../base/errors.js'
import { isKubernetesVersion } from '../../base/kubernetes-version.js'
import { GateReader } from '../../cluster/config/feature-gates.js'
import { type GateComponent, gateComponents } from '../../cluster/config/gate-effects.js'
import { servedApis } from '../../cluster/config/runtime-config.js'
import type { ServedApis } from '../../kubernetes/api/registry.js'
import { flag } from '../../kubernetes/flags/flag.js'
import { readValues, reasonOf } from '../../kubernetes/flags/parse.js'
import type { ManifestCheckOptions } from './types.js'

const acts = { 'feature-gates': flag('map', ''), 'runtime-config': flag('map', '') }
export const apiServerFlags = { name: gateComponents.apiServer, acts, agrees: {}, refused: {} }

export type ClusterChoice = Pick<ManifestCheckOptions, 'kubernetesVersion' | 'kubeApiServer'>

export interface ApiChoice {
  readonly served: ServedApis
  /** One for each given gate that changes nothing in Troupe. */
  readonly warnings: readonly string[]
}

/** Every component gets the API server's gates. Throws 'InvalidOption'. */
export function readApiChoice({ kubernetesVersion: version, kubeApiServer = {} }: ClusterChoice): ApiChoice {
  const kubernetesVersion = isKubernetesVersion(version) ? version : undefined
  try {
    const other = Object.keys(kubeApiServer).find((name) => !Object.hasOwn(acts, name))
    if (other) throw new Error(`of kube-apiserver's flags, a check takes only --feature-gates and --runtime-config, and not --${other}`)
    const values = readValues(apiServerFlags, kubeApiServer, [])
    const { apisOn, apisOff } = servedApis(values['runtime-config'] ?? {}, kubernetesVersion)
    if (apisOff.length > 0) throw new Error(`kube-apiserver's --runtime-config turns ${apisOff[0]} off, but a check can only turn APIs on`)
    const reader = new GateReader(kubernetesVersion, apisOn)
    const [gates] = Object.keys(gateComponents).map((component) => reader.read(component as GateComponent, values['feature-gates']))
    return { served: { ...(apisOn.length > 0 && { apisOn }), ...gates }, warnings: reader.warnings() }
  } catch (error) {
    throw new CodedError('InvalidOption', `Cannot check the manifests: ${reasonOf(error)}`, { details: { option: 'kubeApiServer' } })
  }
}

/** The inverse of readApiChoice(). */
export const flagsOf = ({ apisOn = [], gatesOn = [], gatesOff = [] }: ServedApis): Record<keyof typeof acts, string> => ({
  'feature-gates': [...gatesOn.map((name) => `${name}=true`), ...gatesOff.map((name) => `${name}=false`)].join(),
  'runtime-config': apisOn.map((name) => `${name}=true`).join(),
})
