/** Checks that the IPAddress and NodePortAllocation objects match exactly the cluster IPs and node ports that the Services use. */
import type { Service } from '../../../../kubernetes/api/types/core-v1.js'
import type { CommitLogInvariant } from './invariants.js'
import type { Run } from './run.js'

const invariant: CommitLogInvariant = 'AllocationsMatchServices'

export function checkAllocations({ log, fail }: Run): void {
  const services = log.objectsAt('Service', log.revision) as Service[]
  const used = services.flatMap(({ spec = {} }) => {
    const ports = new Set([...(spec.ports ?? []).map(({ nodePort }) => nodePort), spec.healthCheckNodePort])
    return [...(spec.clusterIPs ?? []), ...ports].filter((value) => value && value !== 'None').map(String)
  })
  const recorded = ['IPAddress', 'NodePortAllocation'].flatMap((kind) =>
    log.objectsAt(kind, log.revision).map(({ metadata }) => metadata.name),
  )
  const report = (values: readonly string[], message: string): void => {
    if (values.length > 0) fail({ invariant, objects: values, message })
  }
  report(
    used.filter((value, i) => used.indexOf(value) !== i),
    'is used by two Services',
  )
  report(
    used.filter((value) => !recorded.includes(value)),
    'is used by a Service, but is not reserved',
  )
  report(
    recorded.filter((value) => !used.includes(value)),
    'is reserved, but no Service uses it',
  )
}
