/** Converts the kubelet's flags and KubeletConfiguration file to the settings of src/kubernetes/node/kubelet/config.ts. */

import { besideFile } from '../../base/host-paths.js'
import { anyObject, anything, convert, list, object, oneOf, required, string, wholeNumber } from '../../base/schema.js'
import { parseInterval } from '../../kubernetes/api/meta/duration.js'
import { Quantity } from '../../kubernetes/api/meta/quantity.js'
import { parseIp } from '../../kubernetes/api/validation/ip.js'
import { nullable, type ReadFile, readConfiguration } from '../../kubernetes/flags/document.js'
import { type KubeletValues, maxPids } from '../../kubernetes/flags/kubelet.js'
import { refuse } from '../../kubernetes/flags/parse.js'
import { GateReader } from './feature-gates.js'
import { checkReserved, readThresholds } from './node-resources.js'

interface TaintSettings {
  readonly key: string
  readonly value?: string
  readonly effect: 'NoSchedule' | 'PreferNoSchedule' | 'NoExecute'
}

export interface KubeletSettings {
  readonly maxPods?: number
  readonly podsPerCore?: number
  readonly capacity?: Readonly<Record<string, string>>
  readonly systemReserved?: Readonly<Record<string, string>>
  readonly kubeReserved?: Readonly<Record<string, string>>
  readonly podPidsLimit?: number
  readonly logFileBytesMax?: number
  readonly logFilesMax?: number
  readonly labels?: Readonly<Record<string, string>>
  readonly taints?: readonly TaintSettings[]
  readonly clusterDns?: string
  readonly clusterDomain?: string
  readonly providerId?: string
  readonly gatesOn?: readonly string[]
  readonly gatesOff?: readonly string[]
  readonly staticPodPath?: string
  readonly evictionHard?: Readonly<Record<string, string>>
  readonly allowedUnsafeSysctls?: readonly string[]
  readonly maxRestartDelayMs?: number
}

const effects = ['NoSchedule', 'PreferNoSchedule', 'NoExecute'] as const

const stringMap = convert(anyObject, (map) => Object.fromEntries(Object.entries(map).map(([name, value]) => [name, String(value)])))

const restartPeriod = convert(anything, (period, fail) => {
  const ms = parseInterval(String(period)) ?? 0
  return ms >= 1000 && ms <= 300_000 ? ms : fail('it must be a duration between 1s and 300s')
})

function logSizeOf(text: string, fail: (problem: string) => never): number {
  const bytes = Number((Quantity.tryParse(text) ?? fail('it must be a quantity such as 10Mi')).value())
  return bytes < 0 ? Number.MAX_SAFE_INTEGER : bytes
}

const fileSchema = object({
  containerLogMaxSize: convert(string, logSizeOf),
  containerLogMaxFiles: wholeNumber(2),
  // In the file, 0 stands for the default.
  maxPods: convert(wholeNumber(), (count) => count || undefined),
  podsPerCore: wholeNumber(),
  systemReserved: nullable(stringMap),
  kubeReserved: nullable(stringMap),
  podPidsLimit: convert(wholeNumber(-1), (limit, fail) => (limit > maxPids ? fail(`it must be at most ${maxPids}`) : limit)),
  registerWithTaints: list(object({ key: required(string), value: string, effect: required(oneOf(...effects)) })),
  clusterDNS: convert(list(string), (addresses, fail) => (addresses.length > 1 ? fail('it must have one address') : addresses)),
  clusterDomain: string,
  providerID: string,
  failSwapOn: convert(anything, (value, fail) => (value === true ? fail('it must be false, because swap is not checked') : value)),
  featureGates: stringMap,
  staticPodPath: string,
  evictionHard: nullable(stringMap),
  allowedUnsafeSysctls: list(string),
  crashLoopBackOff: nullable(object({ maxContainerRestartPeriod: restartPeriod })),
})

/** Flags override the file. Throws 'InvalidOption' or 'FileUnusable'. */
export function kubeletSettings(values: KubeletValues, read: ReadFile, reader = new GateReader()): KubeletSettings {
  const { gates, ...file } =
    values.config === undefined ? {} : readKubeletConfiguration(values.config, read("kubelet's --config", values.config))
  const settings = { ...file, ...flagSettings(values), ...reader.read('kubelet', { ...gates, ...values['feature-gates'] }) }
  if (settings.clusterDns && !parseIp(settings.clusterDns))
    refuse('cluster-dns', `kubelet's --cluster-dns or clusterDNS is "${settings.clusterDns}", it must be an IP address`)
  return settings
}

/** The settings of all flags but --config and --feature-gates. Throws 'InvalidOption'. */
export function flagSettings(values: KubeletValues): KubeletSettings {
  const dns = values['cluster-dns']
  if (dns && dns.length > 1) refuse('cluster-dns', `kubelet's --cluster-dns has ${dns.length} addresses, it must have one`)
  const { 'container-log-max-size': logSize, 'container-log-max-files': logFilesMax } = values
  const refuseSize = (problem: string): never =>
    refuse('container-log-max-size', `kubelet's --container-log-max-size is "${logSize}", ${problem}`)
  return {
    ...(logSize === undefined ? {} : { logFileBytesMax: logSizeOf(logSize, refuseSize) }),
    ...(logFilesMax === undefined ? {} : { logFilesMax }),
    ...(values['max-pods'] === undefined ? {} : { maxPods: values['max-pods'] }),
    ...(values['pods-per-core'] === undefined ? {} : { podsPerCore: values['pods-per-core'] }),
    ...(values['system-reserved'] ? { systemReserved: checkReserved("kubelet's --system-reserved", values['system-reserved']) } : {}),
    ...(values['kube-reserved'] ? { kubeReserved: checkReserved("kubelet's --kube-reserved", values['kube-reserved']) } : {}),
    ...(values['pod-max-pids'] === undefined ? {} : { podPidsLimit: values['pod-max-pids'] }),
    ...(values['node-labels'] ? { labels: checkLabels(values['node-labels']) } : {}),
    ...(values['register-with-taints'] ? { taints: values['register-with-taints'].map(readTaint) } : {}),
    ...(dns?.[0] === undefined ? {} : { clusterDns: dns[0] }),
    ...(values['cluster-domain'] === undefined ? {} : { clusterDomain: values['cluster-domain'] }),
    ...(values['provider-id'] === undefined ? {} : { providerId: values['provider-id'] }),
    ...(values['pod-manifest-path'] ? { staticPodPath: values['pod-manifest-path'] } : {}),
    ...(values['eviction-hard'] ? { evictionHard: readThresholds("kubelet's --eviction-hard", values['eviction-hard']) } : {}),
    ...(values['allowed-unsafe-sysctls']
      ? { allowedUnsafeSysctls: checkSysctls("kubelet's --allowed-unsafe-sysctls", values['allowed-unsafe-sysctls']) }
      : {}),
  }
}

/** In the kubernetes.io and k8s.io namespaces, a kubelet may set only the labels of pkg/kubelet/apis/well_known_labels.go. */
function checkLabels(labels: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  for (const [key, value] of Object.entries(labels)) {
    const flag = "kubelet's --node-labels"
    const domain = key.includes('/') ? (key.split('/')[0] ?? '') : ''
    if (!/^([a-z0-9.-]{1,253}\/)?[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$/.test(key))
      refuse(flag, `${flag} has "${key}", which is not a valid label name`)
    if (!/^([A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?)?$/.test(value))
      refuse(flag, `${flag} has "${value}", which is not a valid label value`)
    const reserved = /(^|\.)(kubernetes\.io|k8s\.io)$/.test(domain)
    if (reserved && !/(^|\.)(node|kubelet)\.kubernetes\.io$/.test(domain) && !wellKnown.includes(key))
      refuse(flag, `${flag} has "${key}": unknown 'kubernetes.io' or 'k8s.io' labels cannot be set by kubelets`)
  }
  return labels
}

const wellKnown = [
  'kubernetes.io/hostname',
  'topology.kubernetes.io/zone',
  'topology.kubernetes.io/region',
  'failure-domain.beta.kubernetes.io/zone',
  'failure-domain.beta.kubernetes.io/region',
  'node.kubernetes.io/instance-type',
  'beta.kubernetes.io/instance-type',
  'kubernetes.io/os',
  'kubernetes.io/arch',
  'beta.kubernetes.io/os',
  'beta.kubernetes.io/arch',
]

function readTaint(text: string): TaintSettings {
  const [, key = '', value, effect = ''] = /^([^=:]+)(?:=([^:]*))?:(.+)$/.exec(text) ?? []
  const flag = "kubelet's --register-with-taints"
  if (key === '') refuse(flag, `${flag} has "${text}", it must be KEY=VALUE:EFFECT`)
  if (!effects.some((known) => known === effect)) refuse(flag, `${flag} has the effect "${effect}", it must be ${effects.join(', ')}`)
  return { key, ...(value ? { value } : {}), effect: effect as TaintSettings['effect'] }
}

function readKubeletConfiguration(file: string, text: string): KubeletSettings & { readonly gates?: Readonly<Record<string, string>> } {
  const fields = readConfiguration(file, text, { apiVersions: ['kubelet.config.k8s.io/v1beta1'], kind: 'KubeletConfiguration' }, fileSchema)
  const { maxPods, registerWithTaints: taints, clusterDomain, providerID: providerId, featureGates: gates, staticPodPath: path } = fields
  const [clusterDns] = fields.clusterDNS ?? []
  const maxRestartDelayMs = fields.crashLoopBackOff?.maxContainerRestartPeriod
  const thresholds = Object.entries(fields.evictionHard ?? {}).map((pair) => pair.join('<'))
  const sysctls = fields.allowedUnsafeSysctls ?? []
  const { podsPerCore, podPidsLimit, containerLogMaxSize: logFileBytesMax, containerLogMaxFiles: logFilesMax } = fields
  const limits = { maxPods, podsPerCore, podPidsLimit, logFileBytesMax, logFilesMax }
  const plain = Object.entries({ ...limits, taints, clusterDns, clusterDomain, providerId, gates, maxRestartDelayMs })
  return {
    ...Object.fromEntries(plain.filter(([, value]) => value !== undefined)),
    // As upstream, a relative path starts at the configuration file's directory.
    ...(path ? { staticPodPath: besideFile(file, path) } : {}),
    ...(fields.systemReserved ? { systemReserved: checkReserved(`systemReserved in ${file}`, fields.systemReserved) } : {}),
    ...(fields.kubeReserved ? { kubeReserved: checkReserved(`kubeReserved in ${file}`, fields.kubeReserved) } : {}),
    ...(thresholds.length ? { evictionHard: readThresholds(`evictionHard in ${file}`, thresholds) } : {}),
    ...(sysctls.length ? { allowedUnsafeSysctls: checkSysctls(`allowedUnsafeSysctls in ${file}`, sysctls) } : {}),
  }
}

/** A sysctl that belongs to no namespace would change the whole machine. */
function checkSysctls(source: string, patterns: readonly string[]): readonly string[] {
  for (const pattern of patterns)
    if (!/^(kernel\.(shm|msg|sem)|fs\.mqueue\.|net\.)[\w.-]*\*?$/.test(pattern))
      refuse(
        source,
        `${source} has "${pattern}", which is not a namespaced sysctl (kernel.shm*, kernel.msg*, kernel.sem, fs.mqueue.*, net.*)`,
      )
  return patterns
}
