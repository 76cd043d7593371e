/** The settings of a control plane whose nodes run on other hosts (the `advertiseAddress` option). */
import { CodedError } from '../../../base/errors.js'
import type { ClusterSettings } from '../../config/options.js'
import { checkRanges, podRangesOf } from './pod-network.js'

const octet = '(25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)'
const unicastIPv4 = new RegExp(`^(?!0\\.)(${octet}\\.){3}${octet}$`)

function conflictOf({ advertiseAddress = '', host, runtime, nodes, components }: ClusterSettings): string | undefined {
  if (!unicastIPv4.test(advertiseAddress)) return 'it must be an IPv4 address at which other hosts reach this one'
  if (runtime === 'oci' || (runtime !== 'sim' && nodes.length > 0))
    return `other hosts cannot reach pods of the ${runtime} runtime. Omit --nodes and --runtime; to run pods here, run "troupe join" on this host too`
  if (/^(127\.|localhost$|::1$)/.test(host) && !advertiseAddress.startsWith('127.')) return `the API server would listen only on ${host}`
  const flag = components?.apiServer.advertiseAddress ?? advertiseAddress
  return flag === advertiseAddress ? undefined : `kube-apiserver's --advertise-address is ${flag}`
}

/** Throws 'InvalidOption' for settings that cannot work across hosts. */
export function withMultiHostNetwork(settings: ClusterSettings): ClusterSettings {
  const { advertiseAddress, components } = settings
  const conflict = conflictOf(settings)
  if (conflict)
    throw new CodedError('InvalidOption', `Cannot advertise the address "${advertiseAddress}": ${conflict}`, {
      details: { option: 'advertiseAddress' },
    })
  const serviceCidr = components?.serviceCidr ?? '10.96.0.0/16'
  checkRanges({ pod: podRangesOf(settings).clusterCidr, Service: serviceCidr, 'advertised address': `${advertiseAddress}/32` })
  return { ...settings, serviceCidr }
}
