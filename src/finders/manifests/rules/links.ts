/** Reports the broken links that input/broken-links.ts found, unless the run has a finding that explains them. */

import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import type { Rehearsal } from '../rehearsal.js'

export function reportBrokenLinks({ spec: { links }, ledger, broken }: Rehearsal): void {
  const isRefused = (object: KubeObject): boolean => ledger.has('refused', object) || ledger.has('upgrade-refused', object)
  for (const link of links?.found ?? [])
    if (!isRefused(link.object) && !broken.has(describeObject(link.object))) ledger.add({ ...link, workloads: [] })
  for (const { object, problem } of links?.unread ?? [])
    if (!isRefused(object))
      ledger.skipped.add(`the links of ${describeObject(object)}, which probably lead to an invalid object (${problem})`)
}
