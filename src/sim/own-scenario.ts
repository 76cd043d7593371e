/**
 * User-defined scenarios: controllers as plain functions, a workload, and invariants in addition to the built-in ones. The definition is
 * validated before anything starts. See docs/guides/simulate.md.
 */

import type { KubeObject } from '../api/meta/object.js'
import { defined } from '../base/assert.js'
import { CodedError, messageOf } from '../base/errors.js'
import { isKubernetesVersion, kubernetesVersions } from '../base/kubernetes-version.js'
import type { Invariant } from '../chaos/invariants/invariant.js'
import type { EndStateMask } from '../chaos/invariants/kubernetes/same-end-state.js'
import { type ExpectedCrash, problemOfExpectedCrashes } from './crash-watch.js'
import { type RejectionScope, reportingTimers } from './own-actor.js'
import { type OwnController, ownControllerActor } from './own-controller.js'
import { countEvaluations } from './own-invariant.js'
import { awaitControllers, reportControllers } from './own-progress.js'
import type { ScenarioContext } from './scenario-context.js'
import { runChecked } from './scenarios/checkers.js'
import type { Scenario } from './scenarios/scenario.js'

/** A user-defined scenario, for `troupe sim --scenario-file` and the functions of `troupe/sim`. */
export interface OwnScenario {
  /** The name used in results. Default 'own'. */
  readonly name?: string
  /** 'api' (default) starts the store and an API server. 'cluster' adds the built-in controllers, the scheduler and nodes. */
  readonly topology?: 'api' | 'cluster'
  /** @deprecated Use `topology`. */
  readonly cast?: 'api' | 'cluster'
  /** Number of nodes when `topology` is 'cluster'. Default 1. */
  readonly nodes?: number
  /** Number of store replicas. Default 3. */
  readonly replicas?: number
  /** '1.34', '1.35' or '1.36' (the default). */
  readonly kubernetesVersion?: string
  /** Your controllers, keyed by actor name. */
  readonly controllers?: Readonly<Record<string, OwnController>>
  /** The workload, which is required. Any request can fail, and a request with no response may still have taken effect. */
  readonly run?: (sim: ScenarioContext) => Promise<void>
  /** @deprecated Use `run`. */
  readonly play?: (sim: ScenarioContext) => Promise<void>
  /** Checks the final state. Receives every object and returns one message per problem. */
  readonly finally?: (objects: readonly KubeObject[]) => readonly string[]
  /** Extra invariants to check throughout the run. */
  readonly invariants?: readonly Invariant[]
  /** Extra kinds and field paths to ignore when comparing the final state with the run without faults. */
  readonly mask?: { readonly kinds?: readonly string[]; readonly paths?: readonly string[] }
  /** Length of the fault injection period in virtual milliseconds. `run` should finish within it. Default 5000. */
  readonly faultsMs?: number
  /** If it is set, any other crash fails the run. Otherwise only failed assertions and programming errors do. */
  readonly expectedCrashes?: readonly ExpectedCrash[]
}

const fields: ReadonlySet<string> = new Set<keyof OwnScenario>([
  'name',
  'topology',
  'nodes',
  'replicas',
  'kubernetesVersion',
  'controllers',
  'run',
  'finally',
  'invariants',
  'mask',
  'faultsMs',
  'expectedCrashes',
])

/** The deprecated fields, each with its replacement. */
const deprecatedFields = { play: 'run', cast: 'topology' } as const

const unscoped: RejectionScope = () => (run) => run()

/** Validates a user's definition and converts it to a Scenario. Throws 'InvalidScenario', with `where` in the message. */
export function ownScenario(value: unknown, where = 'the scenario', rejectionScope = unscoped): Scenario {
  const own = check(value, where)
  const { name = 'own', nodes = 1, replicas = 3, controllers = {}, invariants = [], mask, faultsMs = 5_000 } = own
  const workloadField = own.play ? 'play' : 'run'
  const workload = defined(own[workloadField], 'a checked scenario has a workload')
  const allInvariants = own.finally ? [...invariants, finalCheck(own.finally)] : invariants
  const endMask: Partial<EndStateMask> = mask ? { kinds: new Set(mask.kinds ?? []), paths: mask.paths ?? [] } : {}
  return {
    name,
    description: `${Object.keys(controllers).join(', ') || 'no controllers'}, ${where}`,
    topology: own.cast ?? own.topology ?? 'api',
    nodes,
    replicas,
    settings: () => ({ nodes, replicas, kubernetesVersion: own.kubernetesVersion }),
    directed: true,
    exhaustible: true,
    own: (onUnchecked) =>
      Object.entries(controllers).map(([actor, controller]) =>
        ownControllerActor(actor, controller, reportingTimers(rejectionScope, `Controller "${actor}"`, onUnchecked)),
      ),
    expectedCrashes: own.expectedCrashes,
    async run(sim, options) {
      const { signal, crash } = sim.context
      const scope = reportingTimers(rejectionScope, `${workloadField}()`, options.onUnchecked)
      const enter = scope(signal, (cause) => crash(new Error(`Unhandled rejection in ${workloadField}(): ${messageOf(cause)}`, { cause })))
      const names = Object.keys(controllers)
      const counted = allInvariants.map(countEvaluations)
      await runChecked(sim, options, {
        work: () => enter(async () => workload(sim)),
        converged: () => awaitControllers(sim, names, options),
        faultsMs,
        workload: false,
        invariants: counted,
        mask: endMask,
        mustBecomeIdle: true,
      }).finally(() => reportControllers(sim, names, options))
      for (const obligation of counted.flatMap((one) => one.obligations())) options.onMeasured?.(obligation)
    },
  }
}

function finalCheck(findProblems: (objects: readonly KubeObject[]) => readonly string[]): Invariant {
  return {
    name: 'Finally',
    description: "The scenario's `finally` check passes.",
    source: 'the scenario',
    begin: () => ({
      finish(cluster) {
        const problems = findProblems(cluster.everything())
        if (!Array.isArray(problems))
          throw new TypeError('finally() must return a list of problems, empty if there are none, and cannot be async')
        return problems.length > 0 ? [{ objects: ['final state'], message: problems.join('; ') }] : []
      },
    }),
  }
}

function check(value: unknown, where: string): OwnScenario {
  const refuse = (why: string): never => {
    throw new CodedError('InvalidScenario', `Cannot run ${where}: ${why}`)
  }
  if (typeof value !== 'object' || value === null) return refuse('it must be an object with a function `run`')
  const scenario = value as Record<string, unknown>
  const checkFields = (object: object, valid: readonly string[], of = '', aliases: readonly string[] = []): void => {
    const unknown = Object.keys(object).find((field) => !valid.includes(field) && !aliases.includes(field))
    if (unknown !== undefined) refuse(`unknown field "${unknown}"${of}; valid fields: ${valid.join(', ')}`)
  }
  checkFields(scenario, [...fields], '', Object.keys(deprecatedFields))
  for (const [old, field] of Object.entries(deprecatedFields))
    if (scenario[old] !== undefined && Object.hasOwn(scenario, field) && scenario[field] !== undefined)
      refuse(`it sets both \`${field}\` and its deprecated name \`${old}\``)
  checkFields(scenario['mask'] ?? {}, ['kinds', 'paths'], ' of mask')
  const problem = problemOfExpectedCrashes(scenario['expectedCrashes'])
  if (problem) refuse(problem)
  if (typeof (scenario['play'] ?? scenario['run']) !== 'function')
    refuse(`it must have a function \`${scenario['play'] === undefined ? 'run' : 'play'}(sim)\` that runs the workload`)
  for (const field of ['topology', 'cast'])
    if (scenario[field] !== undefined && scenario[field] !== 'api' && scenario[field] !== 'cluster')
      refuse(`${field} must be "api" or "cluster", got ${JSON.stringify(scenario[field])}`)
  for (const field of ['nodes', 'replicas', 'faultsMs'])
    if (scenario[field] !== undefined && !(Number.isInteger(scenario[field]) && Number(scenario[field]) >= 1))
      refuse(`${field} must be a positive integer, got ${JSON.stringify(scenario[field])}`)
  const { kubernetesVersion } = scenario
  if (kubernetesVersion !== undefined && !isKubernetesVersion(kubernetesVersion))
    refuse(`kubernetesVersion must be one of ${JSON.stringify(kubernetesVersions)}, got ${JSON.stringify(kubernetesVersion)}`)
  if (scenario['finally'] !== undefined && typeof scenario['finally'] !== 'function') refuse('finally must be a function')
  for (const [name, controller] of Object.entries((scenario['controllers'] ?? {}) as Record<string, Partial<OwnController> | null>)) {
    const at = `controllers["${name}"]`
    if (!/^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/.test(name) || name === 'cluster')
      refuse(`${at}: the name must consist of a-z, 0-9 and inner hyphens, and cannot be "cluster"`)
    if (typeof controller !== 'object' || controller === null || typeof controller.reconcile !== 'function')
      return refuse(`${at} must have a function \`reconcile(client, request, cache)\``)
    checkFields(controller, ['watches', 'owns', 'reads', 'reconcile'], ` of ${at}`)
    const all = [controller.watches, ...(controller.owns ?? []), ...(controller.reads ?? [])]
    if (!all.every((one) => typeof one?.resource === 'string' && typeof one.version === 'string'))
      refuse(
        `${at} must set \`watches\`, and any \`owns\` or \`reads\`, to resource types such as resourceType('v1', 'configmaps', 'ConfigMap')`,
      )
  }
  return value as OwnScenario
}
