/** Warns of a request selector that names no resource type. It is not an error, because a CRD may add the type later. */
import { codeOf } from '../../../base/errors.js'
import type { Fault } from '../../../chaos/catalog.js'
import type { ResourceMapper } from '../resource-mapper.js'

const lookupMs = 2_000

/** The look-up must neither wait for another fault nor count as one of its hits. */
const sparesDiscovery = (fault: Fault): boolean =>
  'mode' in fault || ('requests' in fault && Boolean(fault.requests.resource ?? fault.requests.verb))

export async function warnOfUnknownResources(mapper: ResourceMapper, fault: Fault, active: readonly Fault[]): Promise<void> {
  if (!('requests' in fault) || !active.every(sparesDiscovery)) return
  const types = (fault.requests.resource ?? []).flatMap((text) => text.split(',')).map((one) => one.trim().split('/')[0] ?? '')
  const signal = AbortSignal.timeout(lookupMs)
  for (const type of types.filter((one) => !one.includes('*'))) {
    if (codeOf(await mapper.byName(type, signal).catch((error: unknown) => error)) !== 'UnknownResource') continue
    if ((await mapper.resources(signal).catch(() => [])).some(({ categories }) => categories.includes(type))) continue
    process.emitWarning(
      `The ${fault.type} fault selects "${type}", but the server has no such resource type`,
      'TroupeWarning',
      'TROUPE_UNKNOWN_RESOURCE',
    )
  }
}
