/** Reads the list of accepted findings, and reports what became of each entry. */
import { acceptedReason, type ReadDocument, readAcceptedList } from '../../../base/accepted.js'
import { object, oneOf, required, string, where } from '../../../base/schema.js'
import type { Settings } from '../options.js'
import { type AcceptedFinding, type AcceptedResult, type Finding, huntFaults, type PointKind, type PointResult } from '../types.js'
import { canGive, classOfId, releasedClassOf } from './finding-id.js'
import { isSettled } from './ledger.js'

const kinds: readonly PointKind[] = [...huntFaults, 'explore', 'random', 'plan']
const faultsOf = (id: string): PointKind[] => kinds.filter((fault) => canGive(fault, id))

const schema = object({
  id: required(where(string, "a finding's id, such as drift-0123456789ab", (id) => faultsOf(id).length > 0)),
  reason: acceptedReason,
  fault: oneOf(...kinds),
})

/** Throws 'FileUnusable' for a file, and 'InvalidOption' for a list. */
export function readAccepted(given: Settings['accepted'] = [], readDocument: ReadDocument): Promise<AcceptedFinding[]> {
  return readAcceptedList(given, readDocument, schema, ({ id, fault }) =>
    fault && !faultsOf(id).includes(fault) ? `the fault of ${id} must be one of ${faultsOf(id).join(', ')}` : undefined,
  )
}

interface Coverage {
  readonly findings: readonly Finding[]
  readonly points: readonly PointResult[]
  readonly inOtherShards: number
}

export function reviewAccepted(entries: readonly AcceptedFinding[], settings: Settings, coverage: Coverage): AcceptedResult[] {
  return entries.map((entry) => {
    if (coverage.findings.some(({ id, aliases = [], partIds = [] }) => [id, ...aliases, ...partIds].includes(entry.id)))
      return foundEntry(entry, coverage.findings)
    const gap = gapOf(entry, settings, coverage)
    return gap ? { ...entry, status: 'untested', gap } : { ...entry, status: 'stale' }
  })
}

/** The result for an entry whose id one of the findings has. */
export function foundEntry({ id, reason, fault }: AcceptedFinding, findings: readonly Finding[]): AcceptedResult {
  const holders = findings.filter((finding) => finding.aliases?.includes(id))
  const isAmbiguous = holders.length > 1 && !findings.some((finding) => finding.id === id)
  const replacements = holders.map((finding) => finding.id)
  return { id, reason, ...(fault && { fault }), status: 'found', ...(isAmbiguous && { replacements }) }
}

/** Why this hunt could have missed the finding. */
function gapOf({ id, fault }: AcceptedFinding, settings: Settings, { points, inOtherShards }: Coverage): string | undefined {
  const faults = faultsOf(id)
  if (settings.plan !== undefined) return 'only one plan ran'
  if (faults.includes('plan')) return 'it needs its --plan'
  if (faults.includes('explore')) {
    if (!settings.explore || settings.fields) return 'it needs --explore on all fields'
  } else {
    if (faults.includes('random') || settings.random) return 'random runs cannot show that a finding is gone'
    const needed = fault ? [fault] : faults.filter((one) => releasedClassOf(one) === classOfId(id))
    const omitted = needed.filter((one) => !settings.faults.some((chosen) => chosen === one))
    if (omitted.length > 0) return `--faults leaves out ${omitted.join(', ')}`
  }
  if (inOtherShards > 0) return 'another shard may find it'
  const relevant = points.filter((point) => faults.includes(point.fault))
  const open = relevant.filter((point) => !isSettled(point)).length
  return open > 0 ? `no result at ${open} of the ${relevant.length} points that could show it` : undefined
}
