/** Runs the checks of one call on a shared job pool. */
import { availableParallelism } from 'node:os'
import { CodedError, codeOf, messageOf } from '../../../base/errors.js'
import { type Obligation, unmeasured } from '../../../base/obligations.js'
import { createJobPool } from '../../../base/platform/job-pool.js'
import { jobsEntry } from '../../../cluster/threads/topology/entries.js'
import type { SecretValues } from '../../../faults/verdicts/secrets.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { entriesFor } from '../accepted.js'
import { type CheckInput, type ManifestCheck, recordingsOf, runManifestCheck } from '../check.js'
import type { Check } from '../gitops/change.js'
import type { RehearsalResult, RehearsalRun } from '../rehearsal-spec.js'
import { selects, stepKinds } from '../steps.js'
import type { AcceptedManifestFinding, ManifestResult } from '../types.js'
import type { CheckManifestsOptions } from './options.js'

/**
 * How long to keep an idle thread. A thread that waits for the slowest seed is needed again, to find the fewest steps that reproduce each
 * finding. A new thread would have to load the simulator first.
 */
const idleMs = 60_000

/** These steps count as done even if they changed no pod. */
const alwaysActing = ['validate', 'upgrade', 'rollback', 'uninstall']

export class Runner {
  readonly accepted: readonly AcceptedManifestFinding[]
  readonly secrets: SecretValues
  readonly #options: CheckManifestsOptions
  readonly #pool = createJobPool({ entry: jobsEntry, threadsMax: availableParallelism(), idleMs })
  /** The steps that have acted on something, or have shown a problem, in a check from checkIn(). */
  readonly #steps = new Set<string>()

  constructor(options: CheckManifestsOptions, accepted: readonly AcceptedManifestFinding[], secrets: SecretValues) {
    this.#options = options
    this.accepted = accepted
    this.secrets = secrets
  }

  check(input: CheckInput, overrides: Partial<ManifestCheck> = {}): Promise<ManifestResult> {
    const { namespace, kubernetesVersion, kubeApiServer, seed, seeds, steps, shrink, failOn, onProgress } = this.#options
    for (const object of objectsOf(input)) this.secrets.learn(object)
    const settings = { namespace, kubernetesVersion, kubeApiServer, seed, seeds, steps, shrink, failOn, onProgress }
    return runManifestCheck({
      ...input,
      ...settings,
      accepted: this.accepted,
      execute: (run) => this.#execute(run),
      concurrency: availableParallelism(),
      ...overrides,
    })
  }

  /**
   * Returns a function that checks one of several applications. The application need not have pods, or anything for the user's `steps` to
   * act on. If it has no workloads, only one seed runs.
   */
  checkIn(namespace: string, hasWorkloads: boolean, application?: string): Check {
    const entries = application === undefined ? this.accepted : entriesFor(application, this.accepted)
    const caches = new WeakMap<CheckInput, Map<string, Promise<RehearsalResult>>>()
    return (input, excused = []) => {
      const runs = caches.get(input) ?? new Map<string, Promise<RehearsalResult>>()
      caches.set(input, runs)
      const execute = async (run: RehearsalRun): Promise<RehearsalResult> => {
        const key = JSON.stringify([run.seed, run.rehearsal.steps])
        if (!runs.has(key)) runs.set(key, this.#execute(run))
        const result = await (runs.get(key) as Promise<RehearsalResult>)
        const { hits = {}, sightings = [] } = result.rehearsal ?? {}
        for (const [step, affected] of Object.entries(hits)) if (affected > 0 || sightings.length > 0) this.#steps.add(step)
        for (const step of run.rehearsal.steps) if (alwaysActing.includes(step)) this.#steps.add(step)
        return result
      }
      const accepted = [...entries, ...excused.map((id) => ({ id, reason: '' }))]
      const relaxed = {
        mayHaveNoPods: true,
        skipsAbsentSteps: true,
        onProgress: undefined,
        ...(!hasWorkloads && { seeds: 1 }),
      }
      return this.check(input, { namespace, accepted, execute, ...relaxed })
    }
  }

  /**
   * Returns an unmet obligation for each name in `steps` that acted on nothing in any check from checkIn(). With a base revision, a whole
   * kind of step, such as `drain`, is exempt, because the changed applications may have no pods.
   */
  namedSteps(): Obligation[] {
    const { steps: named = [], base } = this.#options
    const steps = named.filter((name) => base === undefined || !stepKinds.some((kind) => kind === name))
    const idle = steps.filter((name) => name !== 'install' && this.#steps.size > 0 && ![...this.#steps].some((step) => selects(name, step)))
    return idle.map((name) => unmeasured(`the step ${name} had nothing to act on in any application. Leave it out of --steps`))
  }

  close(): Promise<void> {
    return this.#pool.close()
  }

  #execute(run: RehearsalRun): Promise<RehearsalResult> {
    const { signal } = this.#options
    // Each run gets its own signal, because Node warns about more than ten listeners on the caller's.
    return this.#pool.run<RehearsalResult>('simulate', run, signal && AbortSignal.any([signal])).catch((cause: unknown) => {
      if (codeOf(cause) !== undefined) throw cause
      throw new CodedError('Internal', `Seed ${run.seed} ended without a result: ${messageOf(cause)}`, { cause })
    })
  }
}

/**
 * All objects of the input, so that their Secrets can be masked. Each run of Helm generates different passwords, so this includes both the
 * objects that Helm rendered and those that it wrote.
 */
function objectsOf({ manifests, upgradeTo = [], recording }: CheckInput): KubeObject[] {
  const ofHelm = (recording ? recordingsOf(recording) : []).flatMap((one) => [...one.rendered, ...one.requests, ...one.failures])
  return [...manifests, ...upgradeTo, ...ofHelm].map(({ object }) => object)
}
