/** kube-controller-manager's flags for pod ranges. */
import { formatCidr, parseCidr } from '../../kubernetes/api/validation/ip.js'
import type { KubeControllerManagerValues } from '../../kubernetes/flags/kube-controller-manager.js'
import { refuse } from '../../kubernetes/flags/parse.js'
import type { ComponentSettings } from './options.js'

export function podRangeSettings(values: KubeControllerManagerValues): Pick<ComponentSettings, 'podRanges'> {
  const { 'allocate-node-cidrs': allocate, 'cluster-cidr': text, 'node-cidr-mask-size': maskSize } = values
  if (allocate === undefined && text === undefined && maskSize === undefined) return {}
  const cidr = text === undefined ? undefined : parseCidr(text)
  if (text !== undefined && cidr?.base.family !== 4)
    refuse('cluster-cidr', `kube-controller-manager's --cluster-cidr is "${text}", it must be one IPv4 range`)
  return { podRanges: { allocate, clusterCidr: cidr && formatCidr(cidr), maskSize } }
}
