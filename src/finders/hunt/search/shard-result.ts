/** What a shard's result records for the merge. */

import { digestOf } from '../../../base/digest.js'
import { without } from '../../../faults/verdicts/report/parts.js'
import { namedFaults, type Settings } from '../options.js'
import type { Testbed } from '../testbed.js'
import type { AcceptedFinding, HuntShard } from '../types.js'
import { reviewAccepted } from './accepted.js'
import { assessHunt, type HuntFacts } from './verdict.js'

interface Hunt {
  readonly settings: Settings
  readonly accepted: readonly AcceptedFinding[]
  readonly wholeFingerprint: string
}

interface Progress extends Pick<HuntShard, 'otherPoints' | 'failures'> {
  readonly testbed: Testbed
  readonly facts: HuntFacts
}

/** Builds the `shard` field of a hunt's result. `progress` is absent if the shard has not derived its points yet. */
export function shardResultOf(id: string, { settings, accepted, wholeFingerprint }: Hunt, progress?: Progress): HuntShard {
  const { failOn, allowPartial = false, random, explore } = settings
  const kinds = [...(random ? [] : namedFaults(settings)), ...(explore ? (['explore'] as const) : [])]
  const head = {
    id,
    fingerprint: wholeFingerprint,
    rules: { id: digestOf([accepted.map((entry) => entry.id).sort(), failOn, allowPartial]), allowPartial },
    needs: kinds.map((fault) => ({ fault })),
  }
  if (!progress) return { ...head, isFinished: false, gaps: [], ofOthers: [], otherPoints: [], idlePoints: [], failures: [], accepted: [] }
  const { testbed, facts, otherPoints, failures } = progress
  const alone = { ...facts, inOtherShards: 0 }
  const { reasons, notChecked } = assessHunt(testbed, facts)
  return {
    ...head,
    isFinished: facts.isFinished,
    gaps: reasons,
    ofOthers: without(notChecked, assessHunt(testbed, alone).notChecked),
    otherPoints,
    failures: [...failures],
    idlePoints: facts.idle.flatMap((point) => (point.id ? [{ id: point.id }] : [])),
    accepted: reviewAccepted(accepted, settings, alone),
  }
}
