/** Decides which findings the entries of a file of accepted findings accept. An entry accepts one finding at most. */
import { ruleAndObjectId } from './finding-id.js'
import type { AcceptedManifestFinding, ManifestFinding, ManifestResult } from './types.js'

type Found = Pick<ManifestFinding, 'id' | 'rule' | 'object' | 'application'>

/** The id that tells a finding from the same one in another application. */
export const qualifiedId = ({ id, application }: Found): string => (application ? `${application}:${id}` : id)

/** Returns the entries for the check of one application, whose findings do not have its name yet. */
export const entriesFor = (application: string, entries: readonly AcceptedManifestFinding[]): AcceptedManifestFinding[] =>
  entries.map((entry) => (entry.id.startsWith(`${application}:`) ? { ...entry, id: entry.id.slice(application.length + 1) } : entry))

/**
 * An id of 0.5.0 or earlier has no cause. 0.3.0 also gave a namespace to a cluster-scoped object whose API version is not served, so
 * `refused/default/podsecuritypolicy/a` stands for `refused/-/podsecuritypolicy/a` too.
 */
const isOlderId = (id: string, finding: Found): boolean =>
  [id, id.replace(/^refused\/[^/]+/, 'refused/-')].includes(ruleAndObjectId(finding))

const matches = ({ id }: AcceptedManifestFinding, finding: Found): boolean =>
  id === finding.id || id === qualifiedId(finding) || isOlderId(id, finding)

export class Acceptance {
  readonly #entries: readonly AcceptedManifestFinding[]
  readonly #findings: readonly Found[]

  /** `findings` are all those that can fail the check. */
  constructor(entries: readonly AcceptedManifestFinding[], findings: readonly Found[]) {
    this.#entries = entries
    this.#findings = findings
  }

  /** The reason why a finding or note is accepted, if it is. */
  reasonFor(finding: Found): string | undefined {
    return this.#entries.find((entry) => matches(entry, finding) && !this.#isAmbiguous(entry))?.reason
  }

  /** Returns the entry's result if it matches one of `seen`, which are findings and notes. */
  review(entry: AcceptedManifestFinding, seen: readonly Found[]): ManifestResult['accepted'][number] | undefined {
    const matching = seen.filter((one) => matches(entry, one))
    if (matching.length === 0) return undefined
    if (!this.#isAmbiguous(entry)) return { ...entry, status: 'found' }
    const isShared = ({ id, application }: Found): boolean => matching.some((one) => one.id === id && one.application !== application)
    return { ...entry, status: 'found', replacements: [...new Set(matching.map((one) => (isShared(one) ? qualifiedId(one) : one.id)))] }
  }

  #isAmbiguous(entry: AcceptedManifestFinding): boolean {
    return new Set(this.#findings.filter((one) => matches(entry, one)).map(qualifiedId)).size > 1
  }
}
