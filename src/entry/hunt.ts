/** troupe/hunt: finds bugs in an unmodified operator by injecting one fault per run. See docs/guides/hunt.md. */
import { assert } from '../base/assert.js'
import type { Clock } from '../base/clock.js'
import { CodedError } from '../base/errors.js'
import { createCluster, internals } from '../cluster/cluster.js'
import { readManifests } from '../cluster/handle/drivers/manifests.js'
import type { Cluster } from '../cluster/types.js'
import { besideFile, readDocument } from '../hunt/drivers/files.js'
import { openGateway } from '../hunt/drivers/gateway.js'
import { startProcess } from '../hunt/drivers/process.js'
import { createFieldReader } from '../hunt/fields.js'
import { Observer } from '../hunt/observer.js'
import { Operator } from '../hunt/operator.js'
import { resolveSettings, type Settings } from '../hunt/options.js'
import { readPlan } from '../hunt/points.js'
import type { Files, Launcher } from '../hunt/ports.js'
import { Search } from '../hunt/search.js'
import type { Testbed } from '../hunt/testbed.js'
import type { HuntOptions, HuntResult } from '../hunt/types.js'
import { readWorkload, type Workload } from '../hunt/workload.js'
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
const launcher: Launcher = { openGateway, startProcess }

/**
 * Tests an operator on a temporary cluster. Findings are part of the result. If a run without faults does not work, it rejects with
 * 'OperatorFailed', 'NotSettled', 'NoWrites' or 'WorkloadFailed'.
 */
export async function hunt(options: HuntOptions): Promise<HuntResult> {
  const settings = resolveSettings(options)
  const { manifests = [], signal } = settings
  const workload = await readWorkload(settings.workload, files)
  const plan = settings.plan === undefined ? undefined : await readPlan(settings.plan, files)
  const clock = createSystemClock()
  const began = clock.monotonic()
  const cluster = await createCluster({
    name: 'hunt',
    nodes: 1,
    runtime: 'sim',
    replicas: 1,
    ...settings.cluster,
    manifests,
    ...(signal && { signal }),
  })
  try {
    return await new Search(await prepare(cluster, settings, workload, clock)).run(plan, began)
  } catch (error) {
    throw signal?.aborted ? new CodedError('Aborted', 'The hunt was aborted', { cause: signal.reason }) : error
  } finally {
    await cluster.stop()
  }
}

async function prepare(cluster: Cluster, settings: Settings, workload: Workload, clock: Clock): Promise<Testbed> {
  const system = internals.get(cluster)
  assert(system !== undefined, 'the cluster has started')
  const read = createFieldReader(settings.ignore)
  const observer = new Observer(system, clock, createFieldReader(settings.ignore, { exact: true }))
  const operator = new Operator(cluster, system, settings, observer, launcher)
  await settings.setup?.(cluster)
  await operator.install()
  system.signal.addEventListener('abort', () => operator.close(), { once: true })
  return { settings, workload, cluster, system, checkpoint: await cluster.checkpoint(), clock, observer, operator, read, launcher }
}
