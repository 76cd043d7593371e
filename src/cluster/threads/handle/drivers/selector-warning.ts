/** Checks a request selector that names no resource type. A misspelled name is an error. Another is a warning, as a CRD may add it later. */
import { CodedError, codeOf } from '../../../../base/errors.js'
import { isMisspelling } from '../../../../base/nearest.js'
import type { Fault } from '../../../../faults/catalog.js'
import type { Connection } from '../connection.js'

const lookupMs = 2_000

/** The look-up must neither wait for another fault nor count as one of its hits. */
const sparesDiscovery = (fault: Fault): boolean =>
  'mode' in fault || ('requests' in fault && Boolean(fault.requests.resource ?? fault.requests.verb))

export async function checkSelectedResources({ mapper, clock }: Connection, fault: Fault, active: readonly Fault[]): Promise<void> {
  if (!('requests' in fault) || !active.every(sparesDiscovery)) return
  const types = (fault.requests.resource ?? []).flatMap((text) => text.split(',')).map((one) => one.trim().split('/')[0] ?? '')
  const late = new AbortController()
  const timer = clock.after(lookupMs, () => late.abort())
  await checkTypes(mapper, fault, types, late.signal).finally(() => timer.cancel())
}

async function checkTypes(mapper: Connection['mapper'], fault: Fault, types: readonly string[], signal: AbortSignal): Promise<void> {
  for (const type of types.filter((one) => !one.includes('*'))) {
    if (codeOf(await mapper.byName(type, signal).catch((error: unknown) => error)) !== 'UnknownResource') continue
    const served = await mapper.resources(signal).catch(() => [])
    if (served.some(({ categories }) => categories.includes(type))) continue
    const meant = served.find(({ name, kind }) => isMisspelling(type, name) || isMisspelling(type, kind))?.name
    if (meant) {
      const advice = `Did you mean "${meant}"? For a type that a CRD adds later, write "${type}*"`
      throw new CodedError('InvalidPlan', `Invalid plan: fault.requests.resource has the unknown type "${type}". ${advice}`)
    }
    process.emitWarning(
      `The ${fault.type} fault selects "${type}", but the server has no such resource type`,
      'TroupeWarning',
      'TROUPE_UNKNOWN_RESOURCE',
    )
  }
}
