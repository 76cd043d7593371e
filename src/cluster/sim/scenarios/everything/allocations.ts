/** Checks that the IPAddress and NodePortAllocation objects match exactly the cluster IPs and node ports that the Services use. */
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import type { Service } from '../../../../kubernetes/api/types/core-v1.js'
import type { CommitLogInvariant } from './invariants.js'
import type { Run } from './run.js'

const invariant: CommitLogInvariant = 'AllocationsMatchServices'

type Holder = Partial<KubeObject['metadata']>

function holderOf({ service, spec }: KubeObject): Holder | undefined {
  return (service as Holder | undefined) ?? (spec as { parentRef?: Holder } | undefined)?.parentRef
}

export function checkAllocations({ log, fail }: Run): void {
  const services = log.objectsAt('Service', log.revision) as Service[]
  const heldBy = (value: unknown, { namespace, name }: Holder = {}): string => `${value} of ${namespace}/${name}`
  const held = services.flatMap(({ metadata, spec = {} }) => {
    const ports = new Set([...(spec.ports ?? []).map(({ nodePort }) => nodePort), spec.healthCheckNodePort])
    return [...(spec.clusterIPs ?? []), ...ports].filter((value) => value && value !== 'None').map((value) => ({ value, metadata }))
  })
  const used = held.map(({ value, metadata }) => heldBy(value, metadata))
  const recorded = ['IPAddress', 'NodePortAllocation'].flatMap((kind) =>
    log.objectsAt(kind, log.revision).map((one) => heldBy(one.metadata.name, holderOf(one))),
  )
  const report = (values: readonly string[], message: string): void => {
    if (values.length > 0) fail({ invariant, objects: values, message })
  }
  report(
    used.filter((_, i) => held.findIndex(({ value }) => value === held[i]?.value) !== i),
    'is used by two Services',
  )
  report(
    used.filter((value) => !recorded.includes(value)),
    'is used by that Service, but is not reserved for it',
  )
  report(
    recorded.filter((value) => !used.includes(value)),
    'is reserved, but that Service does not use it',
  )
}
