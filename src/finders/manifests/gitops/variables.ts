/** Applies the `postBuild` variables of a Flux Kustomization. A value that the repository does not show is replaced by a guess. */

import { messageOf } from '../../../base/errors.js'
import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import { exactJson } from '../../../kubernetes/api/codec/exact-json.js'
import { parseYamlDocuments } from '../../../kubernetes/api/codec/yaml.js'
import { toYaml } from '../../../kubernetes/api/codec/yaml-text.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { objectsOf } from '../../../kubernetes/client/manifest-objects.js'
import { isEncrypted } from '../input/unknown-values.js'
import { isKind, valueAt } from '../objects.js'
import type { FieldPath, Manifest } from '../types.js'
import { envsubst } from './envsubst.js'
import { fieldsAt, listAt, mapStrings, SyncFailure, textAt } from './fields.js'

export interface Variables {
  /** A variable whose value is encrypted maps to undefined. */
  readonly values: ReadonlyMap<string, string | undefined>
  /** Whether a Secret or ConfigMap that the repository lacks may define more. */
  readonly mayHaveMore: boolean
  /** Whether Flux substitutes even if there is no variable. */
  readonly isAlways?: boolean
}

/** Maps each guessed value to the name of the variable or Helm value that it replaces. */
export type Guesses = Map<string, string>

/** Finds a ConfigMap or a Secret in the namespace of the object that refers to it. */
export type FindData = (kind: string, name: string) => KubeObject | undefined

/** The entries of a ConfigMap or a Secret. One that SOPS has encrypted maps to undefined. */
export function dataOf(object: KubeObject): Map<string, string | undefined> {
  const decode = (text: string): string => {
    try {
      return new TextDecoder().decode(Uint8Array.from(atob(text), (character) => character.charCodeAt(0)))
    } catch {
      throw new SyncFailure(`${describeObject(object)} has data that is not base64`)
    }
  }
  const entries = ['data', 'stringData'].flatMap((field) =>
    Object.entries(fieldsAt(object, field)).map(([key, value]): [string, string | undefined] => {
      const text = String(value ?? '')
      return [key, isEncrypted(text) ? undefined : isKind(object, 'Secret') && field === 'data' ? decode(text) : text]
    }),
  )
  return new Map(entries)
}

export function variablesOf(kustomization: KubeObject, find: FindData): Variables {
  const postBuild = valueAt(kustomization, 'spec', 'postBuild')
  const sources = listAt(postBuild, 'substituteFrom').map((one) => find(textAt(one, 'kind') ?? '', textAt(one, 'name') ?? ''))
  const inline = Object.entries(fieldsAt(postBuild, 'substitute')).map(([name, value]) => [name, String(value ?? '')] as const)
  const all = [...sources.flatMap((source) => (source ? [...dataOf(source)] : [])), ...inline]
  return {
    values: new Map(all.map(([name, value]) => [name, value?.replaceAll('\n', '')])),
    mayHaveMore: sources.includes(undefined),
    isAlways: textAt(postBuild, 'substituteStrategy') === 'Always',
  }
}

/** Makes up a value for `name`, and records it in `guesses`. The name decides whether it is a CIDR, an IP address, a port or a word. */
export function guess(name: string, guesses: Guesses): string {
  const words = name.toLowerCase().split(/[^a-z\d]+/)
  const has = (...some: string[]): boolean => some.some((word) => words.includes(word))
  // Derived from the name, so that both revisions of a repository get the same value.
  const number = [...name].reduce((sum, character) => (sum * 31 + character.charCodeAt(0)) % 2_750, 0)
  const forms: [boolean, string][] = [
    [has('cidr', 'subnet', 'network'), `198.18.${number % 250}.0/24`],
    [has('ip', 'ipv4', 'vip', 'addr', 'address'), `198.19.${Math.floor(number / 250)}.${(number % 250) + 1}`],
    [has('port'), String(30_001 + number)],
  ]
  const value = forms.find(([applies]) => applies)?.[1] ?? `unknown-${words.filter(Boolean).join('-').slice(0, 24).replace(/-$/, '')}`
  guesses.set(value, name)
  return value
}

const optOut = 'kustomize.toolkit.fluxcd.io/substitute'

/** As in Flux, the variables are replaced in each object's YAML, so `replicas: ${COUNT}` becomes a number. Throws a SyncFailure. */
export function substitute(manifest: Manifest, { values, mayHaveMore, isAlways }: Variables, guesses: Guesses): Manifest {
  const { object } = manifest
  const isDisabled = ['labels', 'annotations'].some((field) => valueAt(object, 'metadata', field, optOut) === 'disabled')
  if (isDisabled || (values.size === 0 && !mayHaveMore && !isAlways)) return manifest
  const invalid = [...values.keys()].find((name) => !/^[A-Za-z_]\w*$/.test(name))
  if (invalid !== undefined)
    throw new SyncFailure(`the name of the variable "${invalid}" must have only letters, digits and underscores`, {
      field: ['spec', 'postBuild'],
    })
  if (!/\$[${]/.test(exactJson(object))) return manifest
  let latest = ''
  const lookUp = (name: string, hasDefault: boolean): string | undefined => {
    latest = `\${${name}`
    if (values.has(name)) return values.get(name) ?? guess(name, guesses)
    if (hasDefault) return undefined
    if (mayHaveMore) return guess(name, guesses)
    throw new Error(`${name} is not defined. Write $\${${name}} if it is not for Flux`)
  }
  try {
    const [document] = parseYamlDocuments(envsubst(toYaml(object), lookUp))
    return { ...manifest, object: objectsOf(document?.value, 'the result')[0]?.object ?? object }
  } catch (error) {
    const reason = `the variables of ${describeObject(object)} cannot be substituted: ${messageOf(error)}`
    throw new SyncFailure(reason, manifest.locate(fieldWith(object, latest || '${') ?? []))
  }
}

/** The path of the first string that has the text. */
function fieldWith(value: unknown, text: string): FieldPath | undefined {
  if (typeof value === 'string') return value.includes(text) ? [] : undefined
  for (const [key, one] of Array.isArray(value) ? value.entries() : Object.entries(fieldsAt(value))) {
    const below = fieldWith(one, text)
    if (below) return [key, ...below]
  }
  return undefined
}

/**
 * Replaces the variables in a root application's Flux object with guesses. Whatever applies the root is outside the repository, and may
 * substitute them. Variables in a Kustomization's patches are kept, because its own `postBuild` can define them.
 */
export function withGuessedVariables(declaration: Manifest, guesses: Guesses): Manifest {
  const replace = (text: string): string => text.replace(/(?<!\$)\$\{([A-Z][A-Z\d_]*)\}/g, (_, name: string) => guess(name, guesses))
  const { patches, ...spec } = fieldsAt(declaration.object, 'spec')
  return { ...declaration, object: { ...declaration.object, spec: { ...fieldsAt(mapStrings(spec, replace)), patches } } }
}
