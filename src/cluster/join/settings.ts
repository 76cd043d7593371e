/** Checks the options of a join, and fills in those that the data directory remembers and the defaults. */

import { isIPv4 } from 'node:net'
import { hostname } from 'node:os'
import { resolve } from 'node:path'
import { CodedError } from '../../base/errors.js'
import { defaultKubernetesVersion, type KubernetesVersion, kubernetesVersions } from '../../base/kubernetes-version.js'
import { anyArray, callback, custom, formatPath, integer, object, parse, type Schema, string, where } from '../../base/schema.js'
import { describeUnknownOption } from '../../base/unknown-option.js'
import { isDns1123Subdomain, isLabelValue } from '../../kubernetes/api/validation/names.js'
import type { KubeletSettings } from '../config/kubelet-settings.js'
import type { JoinOptions, NodeOptions } from './types.js'

/** The `node` field of the data directory's state.json. It is written just before the Node is created. */
export interface StoredNode {
  readonly id: string
  readonly options: NodeOptions
  /** What leaving must remove from the host. */
  readonly podSubnet?: string | undefined
  readonly dnsIp?: string | undefined
  readonly socket?: string | undefined
  /** The process runtime's share of the loopback addresses. */
  readonly loopback?: number | undefined
}

export interface NodeSettings {
  readonly options: NodeOptions
  readonly servers: readonly string[]
  readonly name: string
  readonly runtime: NonNullable<NodeOptions['runtime']>
  /** Present if Troupe provides the pod network. */
  readonly cniConfDir: string | undefined
  readonly kubeletPort: number
  readonly hasProxy: boolean
}

const invalid = (option: string, message: string) => new CodedError('InvalidOption', `${option} ${message}`, { details: { option } })

export const defaultCniConfDir = '/etc/cni/net.d'
export const defaultNodeName = (): string => hostname().toLowerCase()

function serverUrl(text: string): string | undefined {
  const full = text.includes('://') ? text : `https://${text}`
  const url = URL.canParse(full) ? new URL(full) : undefined
  return url?.protocol === 'https:' && url.href === `${url.origin}/` ? url.origin : undefined
}

const isServer = (value: unknown): boolean => typeof value === 'string' && serverUrl(value) !== undefined
const path = where(string, 'a path', Boolean)

const schema = object<Record<keyof JoinOptions, Schema<unknown>>>({
  server: custom('https://HOST:PORT', (value) => [value].flat().every(isServer)),
  token: where(string, '6 letters or digits, a dot, and 16 more', (token) => /^[a-z0-9]{6}\.[a-z0-9]{16}$/.test(token)),
  caCertHash: where(string, '"sha256:" and 64 hexadecimal digits', (hash) => /^sha256:[0-9a-f]{64}$/i.test(hash)),
  nodeName: where(
    string,
    'a lower-case DNS name of at most 63 characters',
    (name) => !isDns1123Subdomain(name).length && !isLabelValue(name).length,
  ),
  nodeIp: where(string, 'an IPv4 address of this host', (ip) => isIPv4(ip) && ip !== '0.0.0.0'),
  runtime: where(string, 'cri, process or sim (the network of the oci runtime is private to one process)', (name) =>
    /^(cri|process|sim)$/.test(name),
  ),
  containerRuntimeEndpoint: where(string, 'unix:///PATH', Boolean),
  podNetwork: where(string, 'routes or external', (name) => name === 'routes' || name === 'external'),
  cniConfDir: path,
  dataDir: path,
  kubeletPort: integer(0, 65_535, 'from 0 to 65535'),
  timeoutMs: integer(1, 24 * 86_400_000, 'from 1 ms to 24 days'),
  disable: where(anyArray, 'a list with only "proxy"', (names) => names.every((name) => name === 'proxy')),
  kubelet: custom("an object of the kubelet's flags", (value) => typeof value === 'object'),
  signal: custom('an AbortSignal', (value) => 'throwIfAborted' in Object(value)),
  onLog: callback,
})

/** Messages never repeat the value, which may be a secret. */
export function checkJoinOptions(options: JoinOptions): void {
  parse(schema, options, (problem) => {
    const option = formatPath(problem.path) || 'options'
    if (problem.type !== 'unknown-field') return invalid(option, problem.message)
    return new CodedError('InvalidOption', describeUnknownOption(problem.path, problem.known), { details: { option } })
  })
  if (options.token && !options.caCertHash) throw invalid('caCertHash', '(--ca-cert-hash) is required with a token')
}

const notStored = ['token', 'caCertHash', 'dataDir', 'timeoutMs', 'signal', 'onLog']

export function resolveSettings(given: JoinOptions, stored?: NodeOptions): NodeSettings {
  const changes = Object.entries(given).filter(([option, value]) => value !== undefined && !notStored.includes(option))
  const merged: NodeOptions = { ...stored, ...Object.fromEntries(changes) }
  const { server = [], nodeName = defaultNodeName(), runtime = 'cri', podNetwork = 'routes' } = merged
  const isCri = runtime === 'cri'
  const cniConfDir = isCri && podNetwork === 'routes' ? resolve(merged.cniConfDir ?? defaultCniConfDir) : undefined
  const options: NodeOptions = { ...merged, nodeName, runtime, ...(isCri && { podNetwork }), ...(cniConfDir && { cniConfDir }) }
  checkJoinOptions(options)
  for (const option of ['nodeName', 'runtime', 'podNetwork', 'cniConfDir'] as const)
    if (stored?.[option] && stored[option] !== options[option])
      throw invalid(option, `cannot change from "${stored[option]}". Run "troupe leave", or use another data directory.`)
  for (const option of ['containerRuntimeEndpoint', 'podNetwork', 'cniConfDir'] as const)
    if (!isCri && merged[option]) throw invalid(option, 'applies only to the cri runtime')
  if (merged.cniConfDir && !cniConfDir) throw invalid('cniConfDir', 'does not apply to an external pod network')
  if (merged.nodeIp && runtime === 'process') throw invalid('nodeIp', 'does not apply to the process runtime')
  const hasProxy = !merged.disable?.includes('proxy')
  if (!hasProxy && cniConfDir) throw invalid('disable', 'needs --pod-network external, because the proxy also keeps the routes')
  const servers = [server].flat().flatMap((one) => serverUrl(one) ?? [])
  if (servers.length === 0 || !(stored || given.token))
    throw invalid(
      servers.length ? 'token' : 'server',
      'is required: this data directory has not joined yet. Use "troupe token create --print-join-command".',
    )
  return { options, servers, name: nodeName, runtime, cniConfDir, hasProxy, kubeletPort: merged.kubeletPort ?? (isCri ? 10_250 : 0) }
}

/** The flag tables are loaded only when a flag is given. */
export async function readKubeletFlags(
  { kubelet }: NodeOptions,
  kubernetesVersion?: KubernetesVersion,
  warn?: (message: string) => void,
): Promise<KubeletSettings> {
  if (!kubelet) return {}
  const { componentSettings } = await import('../config/settings.js')
  const { readArgumentFile } = await import('../config/drivers/argument-files.js')
  const settings = componentSettings({ kubelet }, { read: readArgumentFile, simulated: true, controllers: [], kubernetesVersion })
  for (const message of settings.warnings ?? []) warn?.(message)
  return settings.kubelet
}

/** Reads the flags before the cluster's version is known. Throws the default release's error if no release accepts them. */
export function readKubeletFlagsOfAnyVersion(options: NodeOptions): Promise<KubeletSettings> {
  const attempts = kubernetesVersions.map((version) => readKubeletFlags(options, version))
  return Promise.any(attempts).catch(({ errors }: AggregateError) =>
    Promise.reject(errors[kubernetesVersions.indexOf(defaultKubernetesVersion)]),
  )
}
