/**
 * Builds a container's environment from values, references and Service variables, expanded as upstream does (pkg/kubelet/kubelet_pods.go
 * makeEnvironmentVariables, pkg/kubelet/envvars). An unresolvable reference throws an error that
 * becomes the CreateContainerConfigError message.
 */

import { bytesOfBase64 } from '../../../base/bytes.js'
import { messageOf } from '../../../base/errors.js'
import { findNamed } from '../../../base/memo.js'
import { getOwn } from '../../../base/records.js'
import { Quantity } from '../meta/quantity.js'
import type { ConfigMap, Container, EnvVarSource, FileKeySelector, Pod, Secret, Service } from '../types/core-v1.js'
import { ConfigError } from './config-error.js'
import { envFileValue } from './env-file.js'
import { Expansion } from './expansion.js'

export interface EnvironmentSources {
  readonly pod: Pod
  readonly podIp: string
  readonly hostIp: string
  readonly services: readonly Service[]
  /** The namespace of the service `kubernetes`, whose variables every pod gets. */
  readonly masterNamespace: string
  readonly allocatable: Readonly<Record<string, string>>
  configMap(name: string): Promise<ConfigMap | undefined>
  secret(name: string): Promise<Secret | undefined>
  /** The text of a file in one of the pod's volumes, or null. Absent on simulated nodes, whose volumes hold no files. */
  readonly volumeFile?: ((volume: string, path: string) => Promise<string | null>) | undefined
}

/** Returns the variables in the order in which they are first set. A later value overrides an earlier one. */
export async function environmentOf(
  container: Container,
  sources: EnvironmentSources,
  expansion = new Expansion(),
): Promise<{ name: string; value: string }[]> {
  const { pod } = sources
  const result = new Map<string, string>()
  const add = (name: string, value: string): void => {
    expansion.countVariable(name, value)
    result.set(name, value)
  }
  const serviceVariables = serviceEnvironment(
    sources.services,
    pod.metadata.namespace ?? '',
    sources.masterNamespace,
    pod.spec?.enableServiceLinks ?? true,
  )
  for (const from of container.envFrom ?? []) await addFrom(from, sources, add)
  const known = new Map([...serviceVariables, ...result])
  for (const { name, value, valueFrom } of container.env ?? []) {
    const resolved = valueFrom ? await referenceValue(valueFrom, container, sources) : expansion.expand(value ?? '', known)
    if (resolved === undefined) continue
    if (valueFrom) expansion.countVariable(name, resolved)
    result.set(name, resolved)
    known.set(name, resolved)
  }
  for (const [name, value] of serviceVariables) if (!result.has(name)) result.set(name, value)
  return [...result].map(([name, value]) => ({ name, value }))
}

async function addFrom(
  from: NonNullable<Container['envFrom']>[number],
  sources: EnvironmentSources,
  add: (name: string, value: string) => void,
): Promise<void> {
  const { configMapRef, secretRef, prefix = '' } = from
  const namespace = sources.pod.metadata.namespace ?? ''
  if (configMapRef) {
    const found = await sources.configMap(configMapRef.name ?? '')
    if (!found && !configMapRef.optional) throw new ConfigError(`configmap "${configMapRef.name}" not found`)
    for (const [key, value] of Object.entries(found?.data ?? {})) add(prefix + key, value)
  }
  if (secretRef) {
    const found = await sources.secret(secretRef.name ?? '')
    if (!found && !secretRef.optional) throw new ConfigError(`secret "${secretRef.name}" not found`)
    for (const [key, value] of Object.entries(found?.data ?? {})) add(prefix + key, decodeText(value))
  }
  if (!configMapRef && !secretRef) throw new ConfigError(`envFrom of namespace ${namespace} names no source`)
}

async function referenceValue(source: EnvVarSource, container: Container, sources: EnvironmentSources): Promise<string | undefined> {
  const { fieldRef, resourceFieldRef, configMapKeyRef, secretKeyRef } = source
  const namespace = sources.pod.metadata.namespace ?? ''
  if (fieldRef) return fieldValue(fieldRef.fieldPath, sources)
  if (resourceFieldRef) {
    const of = resourceFieldRef.containerName ? findContainer(sources.pod, resourceFieldRef.containerName) : container
    if (!of) throw new ConfigError(`container ${resourceFieldRef.containerName} not found`)
    return resourceValue(resourceFieldRef.resource, resourceFieldRef.divisor, of, sources.allocatable)
  }
  if (configMapKeyRef) {
    const found = await sources.configMap(configMapKeyRef.name ?? '')
    if (!found) return optional(configMapKeyRef.optional, `configmap "${configMapKeyRef.name}" not found`)
    const value = getOwn(found.data, configMapKeyRef.key)
    return (
      value ??
      optional(configMapKeyRef.optional, `couldn't find key ${configMapKeyRef.key} in ConfigMap ${namespace}/${configMapKeyRef.name}`)
    )
  }
  if (secretKeyRef) {
    const found = await sources.secret(secretKeyRef.name ?? '')
    if (!found) return optional(secretKeyRef.optional, `secret "${secretKeyRef.name}" not found`)
    const value = getOwn(found.data, secretKeyRef.key)
    return value === undefined
      ? optional(secretKeyRef.optional, `couldn't find key ${secretKeyRef.key} in Secret ${namespace}/${secretKeyRef.name}`)
      : decodeText(value)
  }
  return source.fileKeyRef ? fileValue(source.fileKeyRef, sources) : ''
}

async function fileValue(selector: FileKeySelector, { volumeFile }: EnvironmentSources): Promise<string | undefined> {
  if (!volumeFile) return ''
  const { volumeName, path, key } = selector
  const value = await volumeFile(volumeName, path)
    .then((text) => envFileValue(text ?? '', key))
    .catch((error: unknown) => {
      throw new ConfigError(`couldn't parse env file "${path}": ${messageOf(error)}`)
    })
  return value || optional(selector.optional, `environment variable key "${key}" not found in file "${path}"`)
}

function optional(isOptional: boolean | undefined, message: string): undefined {
  if (!isOptional) throw new ConfigError(message)
  return undefined
}

/** The value of a downward API field of the pod. */
export function fieldValue(path: string, { pod, podIp, hostIp }: Pick<EnvironmentSources, 'pod' | 'podIp' | 'hostIp'>): string {
  const { metadata, spec } = pod
  const keyed = /^metadata\.(labels|annotations)\['(.*)'\]$/.exec(path)
  if (keyed) return getOwn(metadata[keyed[1] as 'labels' | 'annotations'], keyed[2] ?? '') ?? ''
  switch (path) {
    case 'metadata.name':
      return metadata.name
    case 'metadata.namespace':
      return metadata.namespace ?? ''
    case 'metadata.uid':
      return metadata.uid ?? ''
    case 'metadata.labels':
      return formatMap(metadata.labels ?? {})
    case 'metadata.annotations':
      return formatMap(metadata.annotations ?? {})
    case 'spec.nodeName':
      return spec?.nodeName ?? ''
    case 'spec.serviceAccountName':
      return spec?.serviceAccountName ?? ''
    case 'status.hostIP':
    case 'status.hostIPs':
      return hostIp
    case 'status.podIP':
    case 'status.podIPs':
      return podIp
    default:
      throw new ConfigError(`unsupported fieldPath: ${path}`)
  }
}

/** `key="value"` lines in order of key, as fieldpath.FormatMap. */
function formatMap(map: Readonly<Record<string, string>>): string {
  return Object.keys(map)
    .sort()
    .map((key) => `${key}=${JSON.stringify(map[key])}`)
    .join('\n')
}

/** Returns a container's request or limit in units of the divisor, rounded up. An unset limit defaults to `allocatable`. */
export function resourceValue(
  resource: string,
  divisor: string | undefined,
  container: Container | undefined,
  allocatable: Readonly<Record<string, string>>,
): string {
  const match = /^(limits|requests)\.(.+)$/.exec(resource)
  if (!container || !match) throw new ConfigError(`unsupported container resource : ${resource}`)
  const [, kind = '', name = ''] = match
  const { limits, requests } = container.resources ?? {}
  const given = kind === 'limits' ? (limits?.[name] ?? allocatable[name]) : (requests?.[name] ?? limits?.[name])
  const quantity = Quantity.parse(given ?? '0')
  const unit = Quantity.parse(divisor && divisor !== '0' ? divisor : '1')
  const [amount, by] = name === 'cpu' ? [quantity.milliValue(), unit.milliValue()] : [quantity.value(), unit.value()]
  return String((amount + by - 1n) / by)
}

function findContainer(pod: Pod, name: string): Container | undefined {
  return findNamed(pod.spec?.containers, name) ?? findNamed(pod.spec?.initContainers, name)
}

/** Docker-link style variables of the services a pod may see (pkg/kubelet/envvars/envvars.go). */
function serviceEnvironment(services: readonly Service[], namespace: string, masterNamespace: string, links: boolean): Map<string, string> {
  const result = new Map<string, string>()
  const seen = [...services]
    .filter(
      ({ metadata, spec }) =>
        spec?.clusterIP &&
        spec.clusterIP !== 'None' &&
        ((links && metadata.namespace === namespace) || (metadata.namespace === masterNamespace && metadata.name === 'kubernetes')),
    )
    .sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1))
  for (const { metadata, spec } of seen) {
    const prefix = metadata.name.toUpperCase().replaceAll('-', '_')
    const ports = spec?.ports ?? []
    const host = spec?.clusterIP ?? ''
    const first = ports[0]
    result.set(`${prefix}_SERVICE_HOST`, host)
    if (!first) continue
    result.set(`${prefix}_SERVICE_PORT`, String(first.port))
    for (const { name, port } of ports)
      if (name) result.set(`${prefix}_SERVICE_PORT_${name.toUpperCase().replaceAll('-', '_')}`, String(port))
    for (const [i, { port, protocol = 'TCP' }] of ports.entries()) {
      const url = `${protocol.toLowerCase()}://${host}:${port}`
      const base = `${prefix}_PORT_${port}_${protocol.toUpperCase()}`
      if (i === 0) result.set(`${prefix}_PORT`, url)
      result.set(base, url)
      result.set(`${base}_PROTO`, protocol.toLowerCase())
      result.set(`${base}_PORT`, String(port))
      result.set(`${base}_ADDR`, host)
    }
  }
  return result
}

export function decodeText(base64: string): string {
  return new TextDecoder().decode(bytesOfBase64(base64))
}
