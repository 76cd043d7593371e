/** Resolves the components' --feature-gates against the generated table, by upstream's rules (component-base/featuregate). */

import { defaultKubernetesVersion, type KubernetesVersion, minorOf } from '../../base/kubernetes-version.js'
import { nearest } from '../../base/nearest.js'
import { apiGates } from '../../kubernetes/api/gates/apis.js'
import { type GateName, gateAt, gateTable, isGateName } from '../../kubernetes/api/gates/history.js'
import { changesIn } from '../../kubernetes/api/releases.js'
import { refuse } from '../../kubernetes/flags/parse.js'
import {
  componentsOf,
  type GateComponent,
  gateComponents,
  newerOnly,
  notImplemented,
  reasonIn,
  requiredApis,
  withoutEffect,
} from './gate-effects.js'

/** The gates that differ from their defaults. An empty list is left out. */
export interface ChangedGates {
  readonly gatesOn?: readonly string[]
  readonly gatesOff?: readonly string[]
}

const names = Object.keys(gateTable) as GateName[]
const groups = { AllAlpha: 'Alpha', AllBeta: 'Beta' } as const

/** Without these, the API server withholds an API or a permission. The other components therefore turn them off with it. */
export const followsApiServer = ['DRADeviceTaints', 'DRAExtendedResource', 'DynamicResourceAllocation', 'VolumeAttributesClass'] as const

/** Reads the gates of one cluster. Read the API server's first, because the others are checked against them. */
export class GateReader {
  readonly #version: KubernetesVersion
  readonly #apisOn: readonly string[]
  #apiServer: ReadonlyMap<GateName, boolean> | undefined
  /** The components that were given each gate by name, unless the value was a default that Troupe implements. */
  readonly #named = new Map<GateName, GateComponent[]>()

  /** `apisOn` lists the versions that --runtime-config enables. */
  constructor(version = defaultKubernetesVersion, apisOn: readonly string[] = []) {
    this.#version = version
    this.#apisOn = apisOn
  }

  /** Throws 'InvalidOption'. */
  read(component: GateComponent, given: Readonly<Record<string, string>> = {}): ChangedGates {
    const flag = `${gateComponents[component]}'s --feature-gates`
    const wanted = parseGates(flag, given, component !== 'kubelet' && component !== 'proxy')
    const values = this.#valuesOf(flag, wanted)
    const turned = (on: boolean): GateName[] => [...values.keys()].filter((name) => values.get(name) === on && this.#defaultOf(name) !== on)
    this.#checkImplemented(flag, turned(true), wanted)
    if (component === 'apiServer') this.#apiServer = values
    else this.#followApiServer(component, values, wanted)
    this.#checkDependencies(flag, values, wanted)
    for (const [name, on] of wanted)
      if (isGateName(name) && (on !== this.#defaultOf(name) || (on && reasonIn(notImplemented, name))))
        this.#named.set(name, [...(this.#named.get(name) ?? []), component])
    const gatesOn = turned(true)
    const gatesOff = turned(false)
    return { ...(gatesOn.length > 0 ? { gatesOn } : {}), ...(gatesOff.length > 0 ? { gatesOff } : {}) }
  }

  /** Checks one gate, but not those that it depends on. `source` names what sets it. Throws 'InvalidOption'. */
  check(source: string, name: string, on: boolean): void {
    if (Object.hasOwn(groups, name)) return
    this.#checkSettable(source, name, on)
    if (on && isGateName(name) && !this.#defaultOf(name)) this.#checkImplemented(source, [name], new Map([[name, on]]))
  }

  /** Names each gate that changes nothing in any of the components that it was given to. */
  warnings(): string[] {
    return [...this.#named].flatMap(([name, given]) => {
      const affected = componentsOf(name)
      if (given.some((component) => affected.includes(component))) return []
      if (affected.length === 0)
        return `Feature gate ${name} has no effect in Troupe: ${reasonIn(withoutEffect, name) ?? reasonIn(notImplemented, name)}`
      const list = (components: readonly GateComponent[]): string => components.map((one) => gateComponents[one]).join(', ')
      return `Feature gate ${name} has no effect in Troupe's ${list(given)}, only in its ${list(affected)}`
    })
  }

  #defaultOf(name: GateName): boolean {
    return gateAt(name, this.#version)?.isOn === true || apiGates[name]?.some((api) => this.#apisOn.includes(api)) === true
  }

  /** Returns the value of every gate of the release. A gate's own value overrides AllAlpha and AllBeta. */
  #valuesOf(flag: string, wanted: ReadonlyMap<string, boolean>): Map<GateName, boolean> {
    for (const [name, on] of wanted) if (!Object.hasOwn(groups, name)) this.#checkSettable(flag, name, on)
    const values = new Map<GateName, boolean>()
    for (const name of names) {
      const stage = gateAt(name, this.#version)?.stage
      if (stage) values.set(name, wanted.get(name) ?? wanted.get(`All${stage}`) ?? this.#defaultOf(name))
    }
    return values
  }

  #checkSettable(flag: string, name: string, on: boolean): void {
    if (!isGateName(name)) {
      const near = nearest(name, names)
      refuse(flag, `${flag}: unrecognized feature gate: ${name}${near ? `; did you mean ${near}?` : ''}`)
    }
    const state = gateAt(name, this.#version)
    if (!state) {
      const { added, removed } = gateTable[name]
      const history = added && minorOf(added) > minorOf(this.#version) ? `added in ${added}` : `removed in ${removed}`
      refuse(flag, `${flag}: unrecognized feature gate: ${name} (${history}, and this cluster is Kubernetes ${this.#version})`)
    }
    if (state.isLocked && on !== state.isOn)
      refuse(flag, `${flag}: cannot set feature gate ${name} to ${on}, feature is locked to ${state.isOn}`)
  }

  #checkImplemented(flag: string, turnedOn: readonly GateName[], wanted: ReadonlyMap<string, boolean>): void {
    const missing = turnedOn.filter((name) => componentsOf(name).length === 0 && !reasonIn(withoutEffect, name))
    if (missing.length > 0) {
      const group = missing.some((name) => !wanted.has(name)) ? ' (AllAlpha and AllBeta set every gate that is not set by name)' : ''
      refuse(flag, `${flag} sets ${missing.join(', ')} to true, which Troupe does not implement${group}`)
    }
    for (const name of turnedOn) {
      if (newerOnly.includes(name)) refuse(flag, `${flag} sets ${name} to true, which Troupe does not implement before Kubernetes 1.37`)
      const api = requiredApis[name]
      const missingApis = changesIn(this.#version)?.missingApis ?? []
      const isInOtherApis = minorOf(this.#version) > minorOf() && apiGates[name]?.every((one) => missingApis.includes(one))
      if ((api && this.#version !== defaultKubernetesVersion) || isInOtherApis)
        refuse(flag, `${flag} sets ${name} to true, which Troupe implements only for Kubernetes ${defaultKubernetesVersion}`)
      const apis = api ? [api] : apiGates[name]
      if (apis && !apis.some((one) => this.#apisOn.includes(one)))
        refuse(flag, `${flag} sets ${name} to true, which requires --runtime-config to enable ${apis.join(' or ')}`)
    }
  }

  #followApiServer(component: GateComponent, values: Map<GateName, boolean>, wanted: ReadonlyMap<string, boolean>): void {
    const taintRules = this.#defaultOf('DRADeviceTaintRules') ? ['DRADeviceTaintRules'] : []
    const followed = [...followsApiServer, ...taintRules, ...Object.keys(apiGates)] as GateName[]
    // The API server drops the fields of these. Gang scheduling has none of its own, and a joined kubelet cannot know the server's gates.
    const checked = component === 'kubelet' || component === 'proxy' ? [] : [...Object.keys(requiredApis), 'MaxUnavailableStatefulSet']
    for (const name of [...followed, ...checked] as GateName[]) {
      if (!values.get(name) || this.#apiServer?.get(name) !== false || name === 'GangScheduling') continue
      if (!wanted.has(name)) values.set(name, false)
      else if (component !== 'kubelet')
        refuse('feature-gates', `--feature-gates sets ${name} to true, so kube-apiserver's --feature-gates must set it too`)
    }
  }

  #checkDependencies(flag: string, values: Map<GateName, boolean>, wanted: ReadonlyMap<string, boolean>): void {
    const errors: string[] = []
    for (const [name, on] of values) {
      const off = (gateTable[name].needs?.[this.#version]?.split(' ') ?? []).filter((need) => !values.get(need as GateName))
      if (!on || off.length === 0) continue
      // The user did not ask for a gate that came with its API version.
      if (apiGates[name] && !wanted.has(name)) values.set(name, false)
      else errors.push(`${name} is enabled, but depends on features that are disabled: [${off.join(' ')}]`)
    }
    if (errors.length > 0) refuse(flag, `${flag}: ${errors.join(', ')}`)
  }
}

/** Values are those of Go's strconv.ParseBool. The control plane's components also take names with the prefix `kube:`. */
function parseGates(flag: string, given: Readonly<Record<string, string>>, takesPrefix: boolean): Map<string, boolean> {
  const gates = new Map<string, boolean>()
  const prefixes = new Set<string>()
  for (const [key, text] of Object.entries(given)) {
    const colon = takesPrefix ? key.indexOf(':') : -1
    const prefix = key.slice(0, Math.max(0, colon)).trim()
    const name = key.slice(colon + 1).trim()
    if (prefix !== '' && prefix !== 'kube') refuse(flag, `${flag}: component not registered: ${prefix}`)
    if (prefixes.add(prefix).size > 1)
      refuse(flag, `${flag}: set kube feature gates with default empty prefix or kube: prefix consistently, do not mix use`)
    const on = /^(1|t|T|TRUE|true|True)$/.test(text)
    if (!on && !/^(0|f|F|FALSE|false|False)$/.test(text))
      refuse(flag, `${flag} sets ${name} to ${JSON.stringify(text)}, it must be true or false`)
    gates.set(name, on)
  }
  return gates
}
