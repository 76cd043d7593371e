/** Collects the addresses in a pod's variables, arguments and ConfigMaps. It reads no Secret. */

import { grouped } from '../../../../base/lists.js'
import { lookupBy } from '../../../../base/memo.js'
import { getOwn } from '../../../../base/records.js'
import { ConfigError } from '../../../api/pods/config-error.js'
import { Expansion } from '../../../api/pods/expansion.js'
import type { ConfigMap, Container, KeyToPath, PodSpec } from '../../../api/types/core-v1.js'
import type { FieldPath } from '../link.js'
import { keyOfType, templatePaths, valueAt } from '../sites.js'
import { type Address, addressesIn, isHostKey } from './addresses.js'
import type { Network, Problem } from './network.js'
import type { PodGroup } from './pod-groups.js'

/** A value that configures a container: an environment variable, an argument or a file from a ConfigMap. */
export interface Setting {
  /** The name of the variable, flag or key. */
  readonly key: string
  readonly value: string
  /** The field of the workload that defines or imports the setting. */
  readonly path: FieldPath
  /** The ConfigMap and key that hold the value, if it comes from a ConfigMap. */
  readonly origin?: Problem['fault']
}

export interface Mention extends Address {
  readonly setting: Setting
  /** A separate setting that holds the port, as DB_PORT does for DB_HOST. */
  readonly portSetting?: Setting
  /** Whether the number appears anywhere in the workload's settings. */
  hasNumber(port: number): boolean
}

type Workload = Pick<PodGroup, 'object' | 'workload'>

export function mentionsOf(network: Network, { object, workload }: Workload): Promise<Mention[]> {
  return network.cached(`mentions ${keyOfType(object)} ${object.namespace}/${object.name}`, async () => {
    const root = [...(templatePaths.get(keyOfType(object)) ?? []), 'spec']
    const spec = (valueAt(workload, root) ?? {}) as PodSpec
    const read = configMapReader(network, object.namespace)
    const sets: Setting[][] = []
    const count = (spec.initContainers?.length ?? 0) + (spec.containers?.length ?? 0)
    for (const list of ['initContainers', 'containers'] as const)
      for (const [i, container] of (spec[list] ?? []).entries())
        try {
          const expansion = new Expansion(count)
          const variables = await variablesOf(container, [...root, list, i], read, object.namespace, expansion)
          sets.push([...variables.values()], argumentsOf(container, [...root, list, i], variables, expansion))
        } catch (error) {
          // The container cannot be created, so it connects to nothing.
          if (!(error instanceof ConfigError)) throw error
        }
    const files = await filesOf(spec, root, read)
    const all = [...sets.flat(), ...files]
    const hasNumber = (port: number): boolean => all.some(({ value }) => new RegExp(`(?<![\\w:.])${port}(?!\\w)`).test(value))
    const inFiles = files.flatMap((setting) => addressesIn(setting.key, setting.value).map((one) => ({ ...one, setting, isSure: false })))
    return [...sets.flatMap(withPorts), ...inFiles].map((one) => ({ ...one, hasNumber }))
  })
}

/** Returns the given keys of a ConfigMap as settings, or else all of its keys. */
type ConfigMapReader = (name: string | undefined, path: FieldPath, keys?: readonly string[]) => Promise<Setting[]>

const configMapReader =
  ({ view }: Network, namespace: string): ConfigMapReader =>
  async (name, path, keys) => {
    const object = { group: '', kind: 'ConfigMap', namespace, name: name ?? '' }
    const found = name ? await view.get<ConfigMap>(object) : 'absent'
    const data = typeof found === 'object' ? (found.data ?? {}) : {}
    const present = keys?.filter((key) => Object.hasOwn(data, key)) ?? Object.keys(data)
    return present.map((key) => ({ key, value: String(data[key]), path, origin: { object, path: ['data', key] } }))
  }

/** Returns a container's variables by name. A later definition replaces an earlier definition, even if the later value is unknown. */
async function variablesOf(
  container: Container,
  at: FieldPath,
  read: ConfigMapReader,
  namespace: string,
  expansion: Expansion,
): Promise<Map<string, Setting>> {
  const variables = new Map<string, Setting>()
  for (const [i, { configMapRef, prefix }] of (container.envFrom ?? []).entries())
    for (const one of await read(configMapRef?.name, [...at, 'envFrom', i, 'configMapRef'])) {
      const key = (prefix ?? '') + one.key
      expansion.countVariable(key, one.value)
      variables.set(key, { ...one, key })
    }
  const values = valuesOf(variables)
  for (const [i, { name: key, value, valueFrom }] of (container.env ?? []).entries()) {
    const { configMapKeyRef: reference, fieldRef } = valueFrom ?? {}
    const path = [...at, 'env', i, ...(valueFrom ? ['valueFrom'] : ['value'])]
    const [stored] = reference ? await read(reference.name, path, [reference.key]) : []
    if (stored) expansion.countVariable(key, stored.value)
    const text = !valueFrom ? expansion.expand(String(value ?? ''), values) : fieldRef?.fieldPath === 'metadata.namespace' ? namespace : '*'
    variables.set(key, { value: text, path, ...stored, key })
    values.set(key, stored?.value ?? text)
  }
  return variables
}

const valuesOf = (variables: ReadonlyMap<string, Setting>): Map<string, string> =>
  new Map([...variables].map(([key, { value }]) => [key, value]))

/** Returns the command and arguments as settings. The key of each is its flag, taken from `--flag=value` or the previous argument. */
function argumentsOf(container: Container, at: FieldPath, variables: ReadonlyMap<string, Setting>, expansion: Expansion): Setting[] {
  const values = valuesOf(variables)
  return (['command', 'args'] as const).flatMap((list) =>
    (container[list] ?? []).map((argument, i, all) => {
      const [, flag, value = ''] = /^(?:(-[\w.-]+)=)?(.*)$/s.exec(expansion.expand(String(argument), values)) ?? []
      const before = /^-[\w.-]+$/.test(all[i - 1] ?? '') && !value.startsWith('-') ? all[i - 1] : undefined
      return { key: flag ?? before ?? '', value, path: [...at, list, i] }
    }),
  )
}

const itemsWithKey = lookupBy(({ key }: KeyToPath) => key)

async function filesOf(spec: PodSpec, root: FieldPath, read: ConfigMapReader): Promise<Setting[]> {
  const mounts = [...(spec.initContainers ?? []), ...(spec.containers ?? [])].flatMap(({ volumeMounts }) => volumeMounts ?? [])
  const mountsByVolume = grouped(mounts, ({ name }) => name)
  const files: Setting[] = []
  for (const [i, { name, configMap, projected }] of (spec.volumes ?? []).entries()) {
    const used = mountsByVolume.get(name) ?? []
    const sources = [
      { source: configMap, path: ['configMap'] },
      ...(projected?.sources ?? []).map((one, j) => ({ source: one.configMap, path: ['projected', 'sources', j, 'configMap'] })),
    ]
    for (const { source, path } of sources)
      for (const file of used.length > 0 ? await read(source?.name, [...root, 'volumes', i, ...path]) : []) {
        const fileName = source?.items?.length ? itemsWithKey(source.items, file.key)[0]?.path : file.key
        if (fileName && used.some(({ subPath }) => !subPath || `${fileName}/`.startsWith(`${subPath.replace(/\/$/, '')}/`)))
          files.push(file)
      }
  }
  return files
}

/** Finds the addresses in the settings, and takes a missing port from a related setting: DB_PORT for DB_HOST, --db-port for --db-host. */
function withPorts(settings: readonly Setting[]): Omit<Mention, 'hasNumber'>[] {
  const byKey = Object.fromEntries(settings.map((one) => [one.key.toLowerCase(), one]))
  return settings.flatMap((setting) => {
    const stem = /^(.*?)(?:host(?:_?name)?|addr(?:ess)?|server|url|endpoint)s?$/.exec(setting.key.toLowerCase())?.[1]
    const keys = stem && isHostKey(setting.key) && /[a-z]/.test(stem) ? [`${stem}port`, `${stem}port_number`] : []
    const [portSetting] = keys.flatMap((key) => getOwn(byKey, key) ?? [])
    const port = /^\d{1,5}$/.test(portSetting?.value.trim() ?? '') ? Number(portSetting?.value) || undefined : undefined
    return addressesIn(setting.key, setting.value).map((address) =>
      address.port === undefined && portSetting
        ? { ...address, setting, port, defaultPort: undefined, portSetting }
        : { ...address, setting },
    )
  })
}
