/** Waits for the Jobs of an installation, so that the checkpoint from which every run starts has their results. */
import type { KubeObject } from '../../api/meta/object.js'
import type { Event } from '../../api/types/core-v1.js'
import { sleep } from '../../base/clock.js'
import { CodedError } from '../../base/errors.js'
import { ofKind } from '../../checks/invariants/kinds.js'
import { isAwaited, obstacleOf, refusalsIn, whyUnready } from '../../checks/set-up.js'
import type { Observer } from '../observer.js'
import { collectDiagnostics } from '../run-errors.js'
import type { Testbed } from '../testbed.js'

const pollMs = 100
const linesShown = 10

/** In the order of their last change. */
export function eventsIn(observer: Observer): Event[] {
  const events = observer.objects().filter(({ kind, apiVersion }) => kind === 'Event' && apiVersion === 'v1') as (KubeObject & Event)[]
  return events.sort((a, b) => Number(a.metadata.resourceVersion) - Number(b.metadata.resourceVersion))
}

/** Rejects with code 'OperatorFailed'. */
export async function awaitJobs(
  parts: Pick<Testbed, 'observer' | 'clock' | 'system' | 'settings'>,
  applied: readonly KubeObject[],
  deadline = parts.clock.monotonic() + parts.settings.installTimeoutMs,
): Promise<void> {
  const { observer, clock, system, settings } = parts
  for (const job of applied.filter((one) => one.kind === 'Job' && isAwaited(one)))
    for (let reported = ''; ; await sleep(clock, pollMs, system.signal)) {
      const { uid, namespace } = job.metadata
      const events = eventsIn(observer).filter(({ involvedObject }) => involvedObject.uid === uid)
      const unready = whyUnready(
        job,
        observer.objects().find(({ metadata }) => metadata.uid === uid),
        events,
      )
      if (!unready) break
      const pod = observer
        .objects()
        .flatMap((one) => ofKind('Pod', one) ?? [])
        .findLast(({ metadata }) => metadata.ownerReferences?.[0]?.uid === uid)
      const description = observer.secrets.mask(
        [unready.message, refusalsIn(events)[0]?.message, pod && obstacleOf(pod)].filter(Boolean).join(': '),
      )
      if (description !== reported) settings.onProgress?.({ phase: 'installing', done: 0, of: 1, findings: 0, description })
      reported = description
      if (!unready.isFinal && clock.monotonic() < deadline) continue
      const diagnostics = await collectDiagnostics(parts)
      const lines =
        diagnostics.logs
          .findLast((log) => log.pod === `${namespace}/${pod?.metadata.name}` && log.exitCode !== 0)
          ?.lines.slice(-linesShown) ?? []
      throw new CodedError('OperatorFailed', [`Cannot install the operator: ${description}`, ...lines].join('\n  '), {
        details: { diagnostics },
      })
    }
}
