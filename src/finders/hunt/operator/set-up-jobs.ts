/** Waits for the Jobs of an installation, so that the checkpoint from which every run starts has their results. */

import { sleep } from '../../../base/clock.js'
import { CodedError } from '../../../base/errors.js'
import { ofKind } from '../../../faults/verdicts/invariants/kinds.js'
import { isAwaited, obstacleOf, refusalsIn, whyUnready } from '../../../faults/verdicts/set-up.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import type { Event } from '../../../kubernetes/api/types/core-v1.js'
import type { Observer } from '../observer.js'
import type { Testbed } from '../testbed.js'

const pollMs = 100
const linesShown = 10

/** Returns the cluster's Events in the order of their last change. */
export function eventsIn(observer: Observer): Event[] {
  const events = observer.objects().filter(({ kind, apiVersion }) => kind === 'Event' && apiVersion === 'v1') as (KubeObject & Event)[]
  return events.sort((a, b) => Number(a.metadata.resourceVersion) - Number(b.metadata.resourceVersion))
}

/** Waits until the applied Jobs have completed. Rejects with code 'OperatorFailed' if a Job fails or the deadline passes. */
export async function awaitJobs(
  parts: Pick<Testbed, 'observer' | 'clock' | 'system' | 'settings'>,
  applied: readonly KubeObject[],
  deadline = parts.clock.monotonic() + parts.settings.installTimeoutMs,
): Promise<void> {
  const { observer, clock, system, settings } = parts
  const reported = new Set<string>()
  for (let jobs = applied.filter((one) => one.kind === 'Job' && isAwaited(one)); ; await sleep(clock, pollMs, system.signal)) {
    const open = jobs.flatMap((job) => stateOf(job, observer) ?? [])
    if (open.length === 0) return
    jobs = open.map(({ job }) => job)
    for (const { description } of open.filter((one) => !reported.has(one.description))) {
      reported.add(description)
      settings.onProgress?.({ phase: 'installing', done: 0, of: 1, findings: 0, description })
    }
    // One Job often waits for another, so a failed Job is reported in preference to one that has only timed out.
    const failed = open.find(({ isFinal }) => isFinal) ?? (clock.monotonic() >= deadline && open[0])
    if (!failed) continue
    const diagnostics = await observer.recorder.collect()
    const lines = diagnostics.logs.findLast(({ pod, exitCode }) => pod === failed.pod && exitCode !== 0)?.lines.slice(-linesShown) ?? []
    throw new CodedError('OperatorFailed', [`Cannot install the operator: ${failed.description}`, ...lines].join('\n  '), {
      details: { diagnostics },
    })
  }
}

interface OpenJob {
  readonly job: KubeObject
  readonly description: string
  readonly isFinal: boolean
  /** Its latest pod, as NAMESPACE/NAME. */
  readonly pod: string | undefined
}

/** Describes why a Job has not completed. Returns undefined if it has. */
function stateOf(job: KubeObject, observer: Observer): OpenJob | undefined {
  const { uid, namespace } = job.metadata
  const objects = observer.objects()
  const events = eventsIn(observer).filter(({ involvedObject }) => involvedObject.uid === uid)
  const current = objects.find(({ metadata }) => metadata.uid === uid)
  const unready = whyUnready(job, current, events)
  if (!unready) return undefined
  const pod = objects.flatMap((one) => ofKind('Pod', one) ?? []).findLast(({ metadata }) => metadata.ownerReferences?.[0]?.uid === uid)
  const causes = [unready.message, refusalsIn(events)[0]?.message, pod && obstacleOf(pod)]
  const description = observer.secrets.mask(causes.filter(Boolean).join(': '))
  return { job, description, isFinal: unready.isFinal === true, pod: pod && `${namespace}/${pod.metadata.name}` }
}
