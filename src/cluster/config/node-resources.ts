/** Reads the settings that decide a node's capacity and allocatable resources. Each function throws 'InvalidOption'. */
import { Quantity } from '../../kubernetes/api/meta/quantity.js'
import { isExtendedResource } from '../../kubernetes/api/validation/core/resources.js'
import { refuse } from '../../kubernetes/flags/parse.js'

type ResourceList = Readonly<Record<string, string>>

const computeResources = ['cpu', 'memory', 'ephemeral-storage']
const measuredSignals = ['memory.available', 'nodefs.available']
const otherSignals = /^((imagefs|containerfs|pid|allocatableMemory)\.available|(nodefs|imagefs|containerfs)\.inodesFree)$/

function isAmount(text: string): boolean {
  const amount = Quantity.tryParse(text)?.toNumber() ?? -1
  return /\d/.test(text) && amount >= 0 && amount < 2 ** 63
}

/** Parses items of the form RESOURCE=QUANTITY. If a resource occurs twice, the last item wins. */
export function readCapacity(items: readonly string[]): ResourceList {
  const read = (item: string): [string, string] => {
    const invalid = (problem: string): never => refuse('nodeCapacity', `nodeCapacity has "${item}", ${problem}`)
    const [resource = '', amount = ''] = item.split('=')
    if (resource === 'pods') invalid("but the number of pods is set by the kubelet's max-pods")
    const isExtended = isExtendedResource(resource)
    if (!isExtended && !computeResources.includes(resource) && !/^hugepages-\d+[KMG]i$/.test(resource))
      invalid(`the resource must be ${computeResources.join(', ')}, hugepages-SIZE or a name such as example.com/gpu`)
    if (!isAmount(amount)) invalid('the amount must be a quantity such as 4 or 8Gi')
    const step = isExtended ? { nanos: 10n ** 9n, text: 'a whole number' } : { nanos: 10n ** 6n, text: 'a multiple of 1m' }
    if (Quantity.parse(amount).scaled(-9) % step.nanos !== 0n) invalid(`the amount must be ${step.text}`)
    return [resource, amount]
  }
  return Object.fromEntries(items.map(read))
}

export function checkReserved(source: string, reserved: ResourceList): ResourceList {
  for (const [resource, amount] of Object.entries(reserved)) {
    const invalid = (problem: string): never => refuse(source, `${source} has "${resource}=${amount}", ${problem}`)
    if (resource === 'pid') invalid('but nodes have no cgroup in which to reserve process IDs; use pod-max-pids')
    if (!computeResources.includes(resource)) invalid(`the resource must be one of ${computeResources.join(', ')}`)
    if (!isAmount(amount)) invalid('the amount must be a quantity such as 500m or 1Gi')
  }
  return reserved
}

/** Parses items of the form SIGNAL<AMOUNT. As upstream, 0% and 100% turn a threshold off. */
export function readThresholds(source: string, items: readonly string[]): ResourceList {
  const thresholds: Record<string, string> = {}
  for (const item of items) {
    const [, signal = '', amount = ''] = /^(.*?)\s*<\s*(.*)$/.exec(item) ?? []
    const isMeasured = measuredSignals.includes(signal)
    if ((amount === '0%' || amount === '100%') && (isMeasured || otherSignals.test(signal))) delete thresholds[signal]
    else if (isMeasured && (/^\d\d?(\.\d+)?%$/.test(amount) || isAmount(amount))) thresholds[signal] = amount
    else refuse(source, `${source} has "${item}", expected memory.available<N or nodefs.available<N, where N is a quantity or a percentage`)
  }
  return thresholds
}
