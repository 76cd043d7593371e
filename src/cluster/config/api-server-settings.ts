/** Converts kube-apiserver's flags to the API server's settings, and to the addresses and keys that the rest of the cluster also uses. */

import type { KubernetesVersion } from '../../base/kubernetes-version.js'
import { regexOf } from '../../kubernetes/api/regex.js'
import { parseCidr } from '../../kubernetes/api/validation/ip.js'
import type { ApiServerSettings } from '../../kubernetes/apiserver/protocol.js'
import type { ReadFile } from '../../kubernetes/flags/document.js'
import type { KubeApiServerValues } from '../../kubernetes/flags/kube-apiserver.js'
import { refuse } from '../../kubernetes/flags/parse.js'
import { readAdmissionConfiguration } from './admission-configuration.js'
import { admissionPlugins } from './admission-plugins.js'
import { auditSettings } from './audit-settings.js'
import { authenticationSettings } from './authentication-settings.js'
import { authorizationSettings } from './authorization-settings.js'
import { checkPem } from './credential-files.js'
import { readEncryptionConfiguration } from './encryption-configuration.js'
import { kubeletClientSettings } from './kubelet-client-settings.js'
import type { ComponentSettings } from './options.js'
import { servedApis } from './runtime-config.js'
import { tlsSettings } from './tls-settings.js'

type ApiServerPart = Pick<
  ComponentSettings,
  'apiServer' | 'host' | 'port' | 'serviceCidr' | 'certDir' | 'clientCa' | 'serviceAccountKey' | 'serving' | 'leaveMs'
>

const flagOf = (name: string) => `kube-apiserver's --${name}`

/** Throws code 'InvalidOption' or 'FileUnusable'. */
export function apiServerSettings(
  values: KubeApiServerValues,
  read: ReadFile,
  simulated: boolean,
  version?: KubernetesVersion,
): ApiServerPart {
  const { settings, clientCa, serviceAccountKey } = authenticationSettings(values, read)
  const audit = auditSettings(values, read)
  const authorizers = authorizationSettings(values, read)
  const encryption = values['encryption-provider-config']
  const [range, ...moreRanges] = values['service-cluster-ip-range']?.split(',') ?? []
  const address = values['bind-address']
  if (address !== undefined && !isAddress(address))
    refuse('bind-address', `${flagOf('bind-address')} is "${address}", it must be an IP address`)
  const serving = servingPair(values, read)
  return {
    apiServer: {
      ...settings,
      ...(audit ? { audit } : {}),
      ...(authorizers ? { authorizers } : {}),
      ...(encryption === undefined
        ? {}
        : { encryption: readEncryptionConfiguration(encryption, read(flagOf('encryption-provider-config'), encryption)) }),
      ...requestSettings(values),
      ...servingSettings(values, version),
      ...tlsSettings(values, read),
      ...pluginSettings(values, read),
      ...kubeletClientSettings(values, read),
      ...(moreRanges.length > 0 ? { secondaryServiceCidr: checkSecondaryRange(moreRanges.join(',')) } : {}),
    },
    ...(address === undefined ? {} : { host: address }),
    ...(values['secure-port'] === undefined ? {} : { port: values['secure-port'] }),
    ...(range === undefined ? {} : { serviceCidr: checkRange(range, simulated) }),
    ...(values['cert-dir'] === undefined ? {} : { certDir: values['cert-dir'] }),
    ...(clientCa === undefined ? {} : { clientCa }),
    ...(serviceAccountKey === undefined ? {} : { serviceAccountKey }),
    ...(serving ? { serving } : {}),
    ...(values['shutdown-delay-duration'] ? { leaveMs: values['shutdown-delay-duration'] } : {}),
  }
}

function requestSettings(values: KubeApiServerValues): ApiServerSettings {
  const reads = values['max-requests-inflight']
  const writes = values['max-mutating-requests-inflight']
  const fairness = values['enable-priority-and-fairness'] ?? true
  if (fairness && (reads ?? 400) + (writes ?? 200) <= 0)
    refuse(
      'max-requests-inflight',
      'kube-apiserver needs --max-requests-inflight or --max-mutating-requests-inflight above 0 for priority and fairness',
    )
  const isConfigured = !fairness || reads !== undefined || writes !== undefined
  const ttl = values['event-ttl']
  if (ttl !== undefined && ttl < 1000) refuse('event-ttl', `${flagOf('event-ttl')} must be at least 1s`)
  const compaction = values['etcd-compaction-interval']
  const timeout = values['request-timeout']
  if (timeout !== undefined && timeout < 1000) refuse('request-timeout', `${flagOf('request-timeout')} must be at least 1s`)
  return {
    ...(isConfigured ? { flowControl: { fairness, readsMax: reads ?? 400, writesMax: writes ?? 200 } } : {}),
    ...(timeout === undefined ? {} : { requestTimeoutMs: timeout }),
    ...(values['min-request-timeout'] === undefined ? {} : { watchSecondsMin: values['min-request-timeout'] }),
    ...(values['enable-garbage-collector'] === false ? { garbageCollectionOff: true } : {}),
    ...(ttl === undefined ? {} : { eventTtlMs: ttl }),
    ...(compaction === undefined ? {} : { compactionMs: compaction }),
  }
}

function pluginSettings(values: KubeApiServerValues, read: ReadFile): ApiServerSettings {
  const { on, off } = admissionPlugins(values['enable-admission-plugins'] ?? [], values['disable-admission-plugins'] ?? [])
  const notReady = values['default-not-ready-toleration-seconds']
  const unreachable = values['default-unreachable-toleration-seconds']
  const seconds = { ...(notReady === undefined ? {} : { notReady }), ...(unreachable === undefined ? {} : { unreachable }) }
  const file = values['admission-control-config-file']
  const flag = flagOf('admission-control-config-file')
  return {
    ...(on.length > 0 ? { admissionPluginsOn: on } : {}),
    ...(off.length > 0 ? { admissionPluginsOff: off } : {}),
    ...(Object.keys(seconds).length > 0 ? { tolerationSeconds: seconds } : {}),
    ...(file === undefined ? {} : readAdmissionConfiguration(file, read(flag, file), (path) => read(flag, path))),
  }
}

function servingSettings(values: KubeApiServerValues, version: KubernetesVersion | undefined): ApiServerSettings {
  const advertised = values['advertise-address']
  if (advertised !== undefined && !isAddress(advertised))
    refuse('advertise-address', `${flagOf('advertise-address')} is "${advertised}", it must be an IP address`)
  const { apisOn, apisOff } = servedApis(values['runtime-config'] ?? {}, version)
  const ports = values['service-node-port-range']
  return {
    ...(apisOn.length > 0 ? { apisOn } : {}),
    ...(apisOff.length > 0 ? { apisOff } : {}),
    ...(ports === undefined ? {} : { nodePorts: checkPorts(ports) }),
    ...(advertised === undefined ? {} : { advertiseAddress: advertised }),
    ...(values['http2-max-streams-per-connection'] === undefined ? {} : { streamsMax: values['http2-max-streams-per-connection'] }),
    ...browserSettings(values),
    ...(values['goaway-chance'] ? { goawayChance: values['goaway-chance'] } : {}),
    ...(values['livez-grace-period'] ? { livezGraceMs: values['livez-grace-period'] } : {}),
  }
}

/** The CORS and HSTS flags. */
function browserSettings(values: KubeApiServerValues): ApiServerSettings {
  const origins = values['cors-allowed-origins'] ?? []
  for (const origin of origins) {
    const flag = flagOf('cors-allowed-origins')
    const wrong = regexOf(origin)
    if (typeof wrong === 'string') refuse(flag, `${flag} has an invalid regular expression: ${wrong}`)
    if (!/\^|\/\//.test(origin) || !/[$:]/.test(origin))
      refuse(flag, `${flag} has "${origin}": regular expression does not pin to start/end of host in the origin header`)
  }
  const directives = values['strict-transport-security-directives'] ?? []
  const unknown = directives.find((one) => !/^(includeSubDomains|preload|max-age=[^=]*)$/.test(one))
  if (unknown !== undefined) {
    const flag = flagOf('strict-transport-security-directives')
    refuse(flag, `${flag} has "${unknown}", allowed values: max-age=expireTime, includeSubDomains, preload`)
  }
  return { ...(origins.length > 0 ? { corsOrigins: origins } : {}), ...(directives.length > 0 ? { strictTransport: directives } : {}) }
}

function servingPair(values: KubeApiServerValues, read: ReadFile): ComponentSettings['serving'] {
  const certificate = values['tls-cert-file']
  const key = values['tls-private-key-file']
  if (certificate === undefined && key === undefined) return undefined
  if (certificate === undefined || key === undefined)
    return refuse('tls-cert-file', "kube-apiserver's --tls-cert-file and --tls-private-key-file must be given together")
  return {
    certificate: checkPem(flagOf('tls-cert-file'), certificate, read(flagOf('tls-cert-file'), certificate), 'CERTIFICATE'),
    key: checkPem(flagOf('tls-private-key-file'), key, read(flagOf('tls-private-key-file'), key), 'KEY'),
  }
}

function checkRange(range: string, simulated: boolean): string {
  const flag = flagOf('service-cluster-ip-range')
  const [, address = '', bits = ''] = /^(\d+\.\d+\.\d+\.\d+)\/(\d+)$/.exec(range) ?? []
  const size = Number(bits)
  if (!isAddress(address) || size < 12 || size > 28) refuse(flag, `${flag} is "${range}", it must be one IPv4 range from /12 to /28`)
  const number = address.split('.').reduce((sum, part) => sum * 256 + Number(part), 0)
  if (number % 2 ** (32 - size) !== 0 || !address.endsWith('.0'))
    refuse(flag, `${flag} is "${range}", it must begin at the first address of the range, which ends in .0`)
  if (!simulated && !address.startsWith('127.'))
    refuse(flag, `${flag} is "${range}": the process runtime needs a Service range within the loopback network, 127.0.0.0/8`)
  return range
}

function checkSecondaryRange(range: string): string {
  const flag = flagOf('service-cluster-ip-range')
  const cidr = parseCidr(range)
  if (cidr?.base.family !== 6 || cidr.prefixBits > 124)
    refuse(flag, `${flag} ends in "${range}": it must be an IPv4 range, optionally followed by one IPv6 range of at least 16 addresses`)
  return range
}

function checkPorts(text: string): { readonly first: number; readonly last: number } {
  const flag = flagOf('service-node-port-range')
  const [, from = '', sign = '', to = ''] = /^(\d+)([-+])(\d+)$/.exec(text) ?? []
  const first = Number(from)
  const last = sign === '+' ? first + Number(to) : Number(to)
  if (sign === '' || first < 1 || last > 65_535 || last < first)
    refuse(flag, `${flag} is "${text}", it must be a range of ports such as 30000-32767`)
  return { first, last }
}

function isAddress(text: string): boolean {
  if (/^\d+(\.\d+){3}$/.test(text)) return text.split('.').every((part) => Number(part) <= 255)
  return /^[0-9a-f:.]*:[0-9a-f:.]*$/i.test(text)
}
