/** troupe/hunt: finds bugs in an unmodified operator by injecting faults. See docs/guides/hunt.md. */

import '../base/platform/guard-unbundled.js'
import type { Clock } from '../base/clock.js'
import { CodedError } from '../base/errors.js'
import { createSystemClock } from '../base/platform/system-clock.js'
import { readManifests } from '../cluster/threads/handle/drivers/manifests.js'
import { SecretValues } from '../faults/verdicts/secrets.js'
import { besideFile, readJson } from '../finders/hunt/drivers/files.js'
import { identify, identifyWithPasswords } from '../finders/hunt/drivers/input-digests.js'
import { readLearning, writeLearning } from '../finders/hunt/drivers/learning-file.js'
import { localKey, sharedKey } from '../finders/hunt/drivers/learning-key.js'
import { readMachine } from '../finders/hunt/drivers/machine.js'
import { withProject } from '../finders/hunt/drivers/project.js'
import { openTestbed } from '../finders/hunt/drivers/testbed.js'
import { checkExplorable, readSample, type Sample } from '../finders/hunt/explore/sample.js'
import { sampleWorkload } from '../finders/hunt/explore/sample-workload.js'
import { TooFewNodes } from '../finders/hunt/node-count.js'
import { resolveSettings, type Settings, settingsOfJob, simulatesPods } from '../finders/hunt/options.js'
import { ownCredentials } from '../finders/hunt/own-credentials.js'
import type { Files } from '../finders/hunt/ports.js'
import { readAccepted } from '../finders/hunt/search/accepted.js'
import { Job } from '../finders/hunt/search/job.js'
import { HuntJobs } from '../finders/hunt/search/jobs.js'
import type { Learning } from '../finders/hunt/search/learning.js'
import { type AnyPlan, checkWithoutService, isExplorePlan, readPlan, withoutChanges } from '../finders/hunt/search/plans.js'
import { fingerprintOf, readEarlier } from '../finders/hunt/search/resume.js'
import { Search, type SearchOptions } from '../finders/hunt/search/search.js'
import { withAddress } from '../finders/hunt/service/address.js'
import { closeTestbed, type Testbed } from '../finders/hunt/testbed.js'
import type { HuntOptions, HuntResult, InputDigests } from '../finders/hunt/types.js'
import { readWorkload, type Workload } from '../finders/hunt/workload.js'
import { readDocument } from '../kubernetes/client/drivers/user-file.js'

export type { Point } from '../finders/hunt/point-types.js'
export { htmlReport, junitReport, textReport } from '../finders/hunt/report/formats.js'
export { mergeHunts } from '../finders/hunt/search/shards.js'
export type {
  AcceptedFinding,
  AcceptedResult,
  Difference,
  Failure,
  Finding,
  Harm,
  HuntFault,
  HuntOptions,
  HuntPlan,
  HuntProgress,
  HuntResult,
  HuntShard,
  InputDigests,
  PointResult,
  SampleChange,
  TimelineEntry,
  WorkloadStep,
} from '../finders/hunt/types.js'

import { requireThreads } from '../base/platform/environment.js'
import { Budget } from '../faults/verdicts/search/budget.js'
import { invalidOption } from '../finders/hunt/options.js'

const files: Files = { readDocument, readManifests, besideFile }

interface Inputs {
  readonly workload: Workload | undefined
  readonly sample: Sample | undefined
  readonly only: AnyPlan | undefined
  /** What was read for the workload, apart from its own file. */
  readonly workloadParts: readonly unknown[]
  /** Undefined if they cannot be read. The first cluster then reports the error. */
  readonly manifests: Awaited<ReturnType<typeof readManifests>> | undefined
  readonly earlier?: HuntResult | undefined
}

/**
 * Tests an operator on temporary clusters. Findings are part of the result. If a run without faults does not work, it rejects with
 * 'OperatorFailed', 'NotSettled', 'NoWrites', 'WorkloadFailed', 'CheckFailed' or 'ResetFailed'. A stand-in that ends gives 'StandInFailed'.
 * If those runs work but have a failure, such as writes that are always refused, the result is inconclusive and has no tested point.
 * After an abort, the error's `details.result` is the result so far, if the points were known.
 */
export async function hunt(options: HuntOptions): Promise<HuntResult> {
  requireThreads()
  const given = resolveSettings(options)
  const clock = createSystemClock()
  const budget = new Budget(clock, given.budgetMs)
  return huntWithin(given, clock, budget).finally(() => budget.stop())
}

async function huntWithin(given: Settings, clock: Clock, budget: Budget): Promise<HuntResult> {
  const accepted = await readAccepted(given.accepted, readDocument)
  const { settings, notes: choices } = await withProject(given, files)
  const { resume } = settings
  const inputs = await readInputs(settings)
  if (settings.explore && inputs.sample) checkExplorable(inputs.sample)
  if (inputs.only && !settings.service) checkWithoutService(inputs.only)
  const workloadFile = typeof settings.workload === 'string' ? await readDocument(settings.workload) : undefined
  const { standIns } = settings.cluster ?? {}
  const contents = [workloadFile, inputs.sample, ...(typeof standIns === 'string' ? [await readDocument(standIns)] : [])]
  const fingerprint = fingerprintOf(given, contents)
  const { shard: _, ...whole } = given
  const read = {
    manifests: inputs.manifests,
    workloadCommand: inputs.workload && 'command' in inputs.workload ? inputs.workload.command : [],
    workload: [workloadFile ?? settings.workload, contents.slice(1), inputs.workloadParts, typeof standIns === 'string' || standIns],
  }
  const digests = await identify(settings, read)
  const resuming = { settings: given, inputs: contents, digests, digestsWithPasswords: () => identifyWithPasswords(settings, read) }
  const resumed = resume === undefined ? undefined : await readEarlier(resume, resuming, readJson)
  if (process.platform === 'win32') throw invalidOption('it needs process groups, which Windows lacks; use WSL')
  const mayAddNodes = settings.cluster?.nodes === undefined && simulatesPods(settings)
  const { saved, save, notes } = await openLearning(settings, digests)
  if (resumed) notes.push(...resumed.notes)
  for (const notice of notes) settings.onProgress?.({ phase: 'installing', done: 0, of: 1, findings: 0, description: 'Starting', notice })
  const first = {
    ...{ clock, budget, fingerprint, only: inputs.only, earlier: resumed?.result, accepted, mayAddNodes, saved, save },
    settings: mayAddNodes && saved?.nodes ? { ...settings, cluster: { ...settings.cluster, nodes: saved.nodes } } : settings,
    wholeFingerprint: fingerprintOf(whole, contents),
    choices: [...choices, ...notes],
  }
  for (let search: SearchOptions = first; ;)
    try {
      return await runSearch(search, inputs, digests)
    } catch (error) {
      if (!(error instanceof TooFewNodes)) throw error
      const { nodes, message: notice } = error
      settings.onProgress?.({ phase: 'installing', done: 0, of: 1, findings: 0, description: `Starting ${nodes} nodes`, notice })
      search = { ...first, settings: { ...settings, cluster: { ...settings.cluster, nodes } }, choices: [...first.choices, notice] }
    }
}

/** Only a shard or a resumed hunt reads the file. */
async function openLearning(
  { learning: path, shard, resume }: Settings,
  digests: InputDigests,
): Promise<Pick<SearchOptions, 'saved' | 'save'> & { readonly notes: string[] }> {
  if (path === undefined) return { saved: undefined, save: undefined, notes: [] }
  const shared = sharedKey()
  const identity = { digests, secret: async () => shared ?? localKey() }
  const found = (shard ?? resume) === undefined ? undefined : await readLearning(path, identity)
  const save = (learning: Learning): Promise<void> => writeLearning(path, learning, identity)
  if (typeof found !== 'string') return { saved: found, save, notes: [] }
  return { saved: undefined, save, notes: [`Hunt learned afresh instead of using ${path}, because ${found}.`] }
}

async function runSearch(options: SearchOptions, inputs: Inputs, digests: InputDigests): Promise<HuntResult> {
  const { clock, budget } = options
  const { signal } = options.settings
  // A hunt that ended before it had points may not have chosen the changes to its sample.
  const earlier = options.earlier?.points.length ? options.earlier : undefined
  const overdue = new AbortController()
  const secrets = new SecretValues()
  for (const entry of [...ownCredentials(options.settings, process.env), ...(options.saved?.secrets ?? [])]) secrets.add(entry)
  // Masking could change a digest that happens to contain a short Secret.
  const finish = (result: HuntResult): HuntResult => ({ ...secrets.maskData(result), digests })
  const reported = withMaskedReports(options.settings, secrets, finish)
  const settings = { ...reported, signal: AbortSignal.any([overdue.signal, ...(signal ? [signal] : [])]) }
  let manifests: ReturnType<typeof readManifests> | undefined
  const jobs = new HuntJobs({
    settings,
    machine: readMachine(),
    async openTestbed(job) {
      // The first cluster reports errors by file. The others share one parse, which takes seconds for large CRDs.
      if (job > 1) manifests ??= inputs.manifests ? Promise.resolve(inputs.manifests) : readManifests(settings.manifests ?? [])
      const own = { ...settingsOfJob(settings, job), ...(manifests && { manifests: await manifests }) }
      return openWithWorkload(own, { ...inputs, earlier }, clock, secrets)
    },
    createJob: (testbed, baseline) => new Job(testbed, baseline, withAddress(inputs.sample, testbed.service?.url)),
  })
  const search = new Search(jobs, { ...options, settings: reported })
  try {
    return finish(await search.run())
  } catch (error) {
    if (!signal?.aborted) throw secrets.maskError(error)
    throw new CodedError('Aborted', 'The hunt was aborted', {
      cause: signal.reason,
      ...(search.hasPoints && { details: { result: finish(search.result()) } }),
    })
  } finally {
    // This also ends a cluster that is still starting.
    if (budget.deadline.aborted) overdue.abort()
    await jobs.close()
  }
}

function withMaskedReports(settings: Settings, secrets: SecretValues, finish: (result: HuntResult) => HuntResult): Settings {
  const { onProgress, onResult } = settings
  return {
    ...settings,
    ...(onProgress && { onProgress: (progress) => onProgress(secrets.maskData(progress)) }),
    ...(onResult && { onResult: (result) => onResult(finish(result)) }),
  }
}

async function readInputs({ workload, sample, plan, manifests = [] }: Settings): Promise<Inputs> {
  const workloadParts: unknown[] = []
  const keeping: Files['readManifests'] = async (source) => {
    const objects = await readManifests(source)
    workloadParts.push(objects)
    return objects
  }
  return {
    workload: workload === undefined ? undefined : await readWorkload(workload, { ...files, readManifests: keeping }),
    workloadParts,
    manifests: await readManifests(manifests).catch(() => undefined),
    sample: sample === undefined ? undefined : await readSample(sample, files),
    only: plan === undefined ? undefined : await readPlan(plan, files),
  }
}

async function openWithWorkload(settings: Settings, inputs: Inputs, clock: Clock, secrets: SecretValues): Promise<Testbed> {
  const { workload, only, earlier } = inputs
  const plan = only && 'point' in only && !isExplorePlan(only) ? only : undefined
  if (workload && plan?.sampleChanges)
    throw new CodedError('InvalidPlan', 'Cannot read the plan: it has sampleChanges, so it needs --sample and no workload')
  // A chaos plan can hang an actor, and with it all others on its thread.
  const isolated = only && !('point' in only) && { cluster: { sharedThreads: [], ...settings.cluster } }
  const testbed = await openTestbed({ ...settings, ...isolated }, clock, secrets)
  try {
    const sample = withAddress(inputs.sample, testbed.service?.url)
    const whole = workload ?? (sample ? await sampleWorkload(sample, testbed.cluster, settings.ignore, plan ?? earlier) : { steps: [] })
    return { ...testbed, workload: withoutChanges(whole, plan?.omitChanges ?? []) }
  } catch (error) {
    await closeTestbed(testbed)
    throw error
  }
}
