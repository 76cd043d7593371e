/** troupe/hunt: finds bugs in an unmodified operator by injecting one fault per run. See docs/guides/hunt.md. */
import { CodedError } from '../base/errors.js'
import { readManifests } from '../cluster/handle/drivers/manifests.js'
import { besideFile, readDocument } from '../hunt/drivers/files.js'
import { openTestbed } from '../hunt/drivers/testbed.js'
import { resolveSettings } from '../hunt/options.js'
import { readPlan } from '../hunt/points.js'
import type { Files } from '../hunt/ports.js'
import { Search } from '../hunt/search.js'
import type { HuntOptions, HuntResult } from '../hunt/types.js'
import { readWorkload } from '../hunt/workload.js'
import { createSystemClock } from '../kernel/thread/platform.js'

export { htmlReport } from '../hunt/report-html.js'
export { textReport } from '../hunt/report-text.js'
export type {
  Difference,
  Failure,
  Finding,
  HuntFault,
  HuntOptions,
  HuntPlan,
  HuntProgress,
  HuntResult,
  PointResult,
  TimelineEntry,
  WorkloadStep,
} from '../hunt/types.js'

const files: Files = { readDocument, readManifests, besideFile }

/**
 * Tests an operator on a temporary cluster. Findings are part of the result. If a run without faults does not work, it rejects with
 * 'OperatorFailed', 'NotSettled', 'NoWrites' or 'WorkloadFailed'.
 */
export async function hunt(options: HuntOptions): Promise<HuntResult> {
  const settings = resolveSettings(options)
  const { signal } = settings
  const workload = await readWorkload(settings.workload ?? [], files)
  const plan = settings.plan === undefined ? undefined : await readPlan(settings.plan, files)
  const clock = createSystemClock()
  const began = clock.monotonic()
  const testbed = await openTestbed(settings, clock)
  try {
    return await new Search({ ...testbed, workload }).run(plan, began)
  } catch (error) {
    throw signal?.aborted ? new CodedError('Aborted', 'The hunt was aborted', { cause: signal.reason }) : error
  } finally {
    await testbed.cluster.stop()
  }
}
