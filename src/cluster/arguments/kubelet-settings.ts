/** What the kubelet's flags and its configuration file say, as src/node/kubelet/config.ts takes it. */
import { asFields, asInteger, asList, asText, asTexts, type Fields, Place, type ReadFile, readDocument } from './document.js'
import { readFeatureGates } from './feature-gates.js'
import type { KubeletValues } from './kubelet.js'
import { parseDuration, refuse } from './parse.js'

export interface TaintSettings {
  readonly key: string
  readonly value?: string
  readonly effect: 'NoSchedule' | 'PreferNoSchedule' | 'NoExecute'
}

export interface KubeletSettings {
  readonly maxPods?: number
  readonly labels?: Readonly<Record<string, string>>
  readonly taints?: readonly TaintSettings[]
  readonly clusterDns?: string
  readonly clusterDomain?: string
  readonly providerId?: string
  readonly gatesOn?: readonly string[]
  readonly staticPodPath?: string
  readonly evictionHard?: Readonly<Record<string, string>>
  readonly allowedUnsafeSysctls?: readonly string[]
  readonly maxRestartDelayMs?: number
}

const effects = ['NoSchedule', 'PreferNoSchedule', 'NoExecute']
const fileFields = [
  'apiVersion',
  'kind',
  'maxPods',
  'registerWithTaints',
  'clusterDNS',
  'clusterDomain',
  'providerID',
  'failSwapOn',
  'featureGates',
  'staticPodPath',
  'evictionHard',
  'allowedUnsafeSysctls',
  'crashLoopBackOff',
]

/** Flags win over the file. Throws code 'InvalidOption' or 'FileUnusable'. */
export function kubeletSettings(values: KubeletValues, read: ReadFile, apisOn: readonly string[] = []): KubeletSettings {
  const { gates, ...file } =
    values.config === undefined ? {} : readKubeletConfiguration(values.config, read("kubelet's --config", values.config))
  const gatesOn = readFeatureGates('kubelet', { ...gates, ...values['feature-gates'] }, apisOn)
  const dns = values['cluster-dns']
  if (dns && dns.length > 1) refuse('cluster-dns', `kubelet's --cluster-dns has ${dns.length} addresses, it must have one`)
  return {
    ...file,
    ...(values['max-pods'] === undefined ? {} : { maxPods: values['max-pods'] }),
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
    ...(gatesOn.length > 0 ? { gatesOn } : {}),
  }
}

/** Those that kubelets may set on their own nodes (pkg/kubelet/apis/well_known_labels.go), or anybody's own. */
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
  if (!effects.includes(effect)) refuse(flag, `${flag} has the effect "${effect}", it must be ${effects.join(', ')}`)
  return { key, ...(value ? { value } : {}), effect: effect as TaintSettings['effect'] }
}

function readKubeletConfiguration(file: string, text: string): KubeletSettings & { readonly gates?: Readonly<Record<string, string>> } {
  const fields = readDocument(file, text, { apiVersions: ['kubelet.config.k8s.io/v1beta1'], kind: 'KubeletConfiguration' })
  const place = new Place(file)
  asFields(fields, place, fileFields)
  if (fields.failSwapOn === true) place.field('failSwapOn').fail('it must be false, because swap is not checked')
  const dns = asTexts(fields.clusterDNS, place.field('clusterDNS'))
  if (dns.length > 1) place.field('clusterDNS').fail('it must have one address')
  const textOf = (name: string, as: string) => (fields[name] === undefined ? {} : { [as]: asText(fields[name], place.field(name)) })
  return {
    ...(fields.maxPods === undefined ? {} : { maxPods: asInteger(fields.maxPods, place.field('maxPods')) }),
    ...(fields.registerWithTaints === undefined ? {} : { taints: readTaints(fields, place.field('registerWithTaints')) }),
    ...(dns[0] === undefined ? {} : { clusterDns: dns[0] }),
    ...readPodSettings(file, fields, place),
    ...textOf('clusterDomain', 'clusterDomain'),
    ...textOf('providerID', 'providerId'),
    ...(fields.featureGates === undefined ? {} : { gates: stringMap(fields.featureGates, place.field('featureGates')) }),
  }
}

function readPodSettings(file: string, fields: Fields, place: Place): KubeletSettings {
  const path = fields.staticPodPath === undefined ? '' : asText(fields.staticPodPath, place.field('staticPodPath'))
  const thresholds = Object.entries(stringMap(fields.evictionHard ?? {}, place.field('evictionHard'))).map((pair) => pair.join('<'))
  const sysctls = asTexts(fields.allowedUnsafeSysctls, place.field('allowedUnsafeSysctls'))
  return {
    // As upstream, a relative path starts at the configuration file's directory.
    ...(path ? { staticPodPath: path.startsWith('/') ? path : file.slice(0, file.lastIndexOf('/') + 1) + path } : {}),
    ...(thresholds.length ? { evictionHard: readThresholds(`evictionHard in ${file}`, thresholds) } : {}),
    ...(sysctls.length ? { allowedUnsafeSysctls: checkSysctls(`allowedUnsafeSysctls in ${file}`, sysctls) } : {}),
    ...readCrashLoopBackOff(fields.crashLoopBackOff ?? {}, place.field('crashLoopBackOff')),
  }
}

function readCrashLoopBackOff(value: unknown, place: Place): KubeletSettings {
  const { maxContainerRestartPeriod: period } = asFields(value, place, ['maxContainerRestartPeriod'])
  if (period === undefined) return {}
  const maxRestartDelayMs = parseDuration(String(period)) ?? 0
  if (maxRestartDelayMs < 1000 || maxRestartDelayMs > 300_000)
    place.field('maxContainerRestartPeriod').fail('it must be a duration between 1s and 300s')
  return { maxRestartDelayMs }
}

function readThresholds(source: string, texts: readonly string[]): Record<string, string> {
  const read = (text: string): [string, string] => {
    const [, signal, amount] =
      /^((?:memory|nodefs)\.available)<(100%|\d\d?(?:\.\d+)?%|\d+(?:\.\d+)?(?:[KMGTP]i|[kMGTP])?)$/.exec(text) ?? []
    if (!signal || !amount)
      refuse(source, `${source} has "${text}", expected memory.available<N or nodefs.available<N, where N is a quantity or a percentage`)
    return [signal, amount]
  }
  return Object.fromEntries(texts.map(read))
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

function stringMap(value: unknown, place: Place): Record<string, string> {
  return Object.fromEntries(Object.entries(asFields(value, place)).map(([name, on]) => [name, String(on)]))
}

function readTaints({ registerWithTaints }: Fields, place: Place): TaintSettings[] {
  return asList(registerWithTaints, place).map((one, i) => {
    const { key, value, effect } = asFields(one, place.item(i), ['key', 'value', 'effect'])
    if (!effects.includes(String(effect)))
      place
        .item(i)
        .field('effect')
        .fail(`it is ${JSON.stringify(effect)}, it must be ${effects.join(', ')}`)
    return {
      key: asText(key, place.item(i).field('key')),
      ...(value === undefined ? {} : { value: asText(value, place.item(i).field('value')) }),
      effect: effect as TaintSettings['effect'],
    }
  })
}
