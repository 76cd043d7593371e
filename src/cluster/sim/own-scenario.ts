/**
 * User-defined scenarios: controllers as plain functions, a workload, and invariants in addition to the built-in ones. The definition is
 * validated before anything starts. See docs/guides/simulate.md.
 */

import { CodedError, messageOf } from '../../base/errors.js'
import { isKubernetesVersion, kubernetesVersions } from '../../base/kubernetes-version.js'
import { isRecord } from '../../base/records.js'
import {
  anything,
  callback,
  custom,
  formatPath,
  integer,
  object,
  oneOf,
  orOff,
  type Problem,
  parse,
  type Schema,
} from '../../base/schema.js'
import type { Invariant } from '../../faults/verdicts/invariants/invariant.js'
import type { EndStateMask } from '../../faults/verdicts/invariants/kubernetes/same-end-state.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import { createClient } from '../../kubernetes/client/client.js'
import { type ExpectedCrash, expectedCrashesSchema } from './crash-watch.js'
import { type RejectionScope, reportingTimers } from './own-actor.js'
import { type OwnController, ownControllerActor } from './own-controller.js'
import { countEvaluations } from './own-invariant.js'
import { awaitControllers, reportControllers } from './own-progress.js'
import type { OwnScenarioContext, ScenarioContext } from './scenario-context.js'
import { runChecked } from './scenarios/checkers.js'
import type { Scenario } from './scenarios/scenario.js'
import { checkOptionNames, withCheckedOptionNames } from './user-client.js'

/** A user-defined scenario, for `troupe sim --scenario-file` and the functions of `troupe/sim`. */
export interface OwnScenario {
  /** The name used in results. Default 'own'. */
  readonly name?: string
  /** 'api' (default) starts the store and an API server. 'cluster' adds the built-in controllers, the scheduler and nodes. */
  readonly topology?: 'api' | 'cluster'
  /** Number of nodes when `topology` is 'cluster'. Default 1. They are in zone-a, zone-b and zone-c in turn. */
  readonly nodes?: number
  /** Number of store replicas. Default 3. */
  readonly replicas?: number
  /** '1.34' to '1.37'. Default: '1.36'. */
  readonly kubernetesVersion?: string
  /** Your controllers, keyed by actor name. */
  readonly controllers?: Readonly<Record<string, OwnController>>
  /** The workload. Any request can fail, and a request with no response may still have taken effect. It may return plain data, as the run's `value`. */
  readonly run: (sim: OwnScenarioContext) => Promise<unknown>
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

const positiveInteger = integer(1, Number.POSITIVE_INFINITY, 'a positive integer')
const scenarioSchema = object({
  name: anything,
  topology: oneOf('api', 'cluster'),
  nodes: positiveInteger,
  replicas: positiveInteger,
  kubernetesVersion: custom(`one of ${JSON.stringify(kubernetesVersions)}`, isKubernetesVersion),
  controllers: anything,
  run: anything,
  finally: callback,
  invariants: anything,
  mask: orOff(object({ kinds: anything, paths: anything })),
  faultsMs: positiveInteger,
  expectedCrashes: expectedCrashesSchema(),
} satisfies Record<keyof OwnScenario, Schema<unknown>>)
const controllerSchema = object({ watches: anything, owns: anything, reads: anything, reconcile: anything })

const unscoped: RejectionScope = () => (run) => run()

/** Validates a user's definition and converts it to a Scenario. Throws 'InvalidScenario', with `where` in the message. */
export function ownScenario(value: unknown, where = 'the scenario', rejectionScope = unscoped): Scenario {
  const own = check(value, where)
  const { name = 'own', run: workload, nodes = 1, replicas = 3, controllers = {}, invariants = [], mask, faultsMs = 5_000 } = own
  const allInvariants = own.finally ? [...invariants, finalCheck(own.finally)] : invariants
  const endMask: EndStateMask = mask ? { kinds: mask.kinds ?? [], paths: mask.paths ?? [] } : {}
  return {
    name,
    description: `${Object.keys(controllers).join(', ') || 'no controllers'}, ${where}`,
    topology: own.topology ?? 'api',
    nodes,
    replicas,
    settings: () => ({ nodes, replicas, kubernetesVersion: own.kubernetesVersion, hasMetrics: true, isTimedLikeThreads: true }),
    directed: true,
    exhaustible: true,
    own: (onUnchecked) =>
      Object.entries(controllers).map(([actor, controller]) =>
        ownControllerActor(actor, controller, reportingTimers(rejectionScope, `Controller "${actor}"`, onUnchecked)),
      ),
    expectedCrashes: own.expectedCrashes,
    async run(sim, options) {
      const { signal, crash } = sim.context
      const scope = reportingTimers(rejectionScope, 'run()', options.reporter.unchecked)
      const enter = scope(signal, (cause) => crash(new Error(`Unhandled rejection in run(): ${messageOf(cause)}`, { cause })))
      const names = Object.keys(controllers)
      const counted = allInvariants.map(countEvaluations)
      await runChecked(sim, options, {
        work: () => enter(async () => workload(userContextOf(sim))).then(options.reporter.returned),
        converged: () => awaitControllers(sim, names, options),
        faultsMs,
        workload: false,
        invariants: counted,
        mask: endMask,
        hasUserCode: true,
      }).finally(() => reportControllers(sim, names, options))
      for (const obligation of counted.flatMap((one) => one.obligations())) options.reporter.measured(obligation)
    },
  }
}

/** The context for a user's `run`, whose calls refuse unknown options and fields, and add the API's warnings to the result. */
function userContextOf(sim: ScenarioContext): OwnScenarioContext {
  const { context, faultTarget, warn } = sim
  const { transport } = faultTarget
  const client = createClient({ transport, clock: context.clock, userAgent: 'scenario', fieldValidation: 'Strict', onWarning: warn })
  return {
    ...sim,
    client: withCheckedOptionNames(client),
    async why(object, options) {
      checkOptionNames('sim.why()', options, ['namespace', 'field', 'resourceVersion', 'timeoutMs', 'signal'])
      return sim.why(object, options)
    },
    async until(what, check, ...rest: unknown[]) {
      checkOptionNames('sim.until()', rest[0], [])
      return sim.until(what, check)
    },
    async settled(...rest: unknown[]) {
      checkOptionNames('sim.settled()', rest.find(isRecord), [])
      return sim.settled()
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

function describeProblem(problem: Problem, parent = formatPath(problem.path.slice(0, -1))): string {
  if (problem.type !== 'unknown-field') return `${formatPath(problem.path)} ${problem.message}, got ${JSON.stringify(problem.value)}`
  return `unknown field "${problem.name}"${parent && ` of ${parent}`}; valid fields: ${problem.known.join(', ')}`
}

function check(scenario: unknown, where: string): OwnScenario {
  const refuse = (why: string): never => {
    throw new CodedError('InvalidScenario', `Cannot run ${where}: ${why}`)
  }
  if (!isRecord(scenario)) return refuse('it must be an object with a function `run`')
  parse(scenarioSchema, scenario, (problem) => refuse(describeProblem(problem)))
  if (typeof scenario['run'] !== 'function') refuse('it must have a function `run(sim)` that runs the workload')
  checkControllers(scenario['controllers'], refuse)
  return scenario as unknown as OwnScenario
}

export function checkControllers(controllers: unknown, refuse: (why: string) => never): void {
  for (const [name, controller] of Object.entries((controllers ?? {}) as Record<string, Partial<OwnController> | null>)) {
    const at = `controllers["${name}"]`
    if (!/^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/.test(name) || name === 'cluster')
      refuse(`${at}: the name must consist of a-z, 0-9 and inner hyphens, and cannot be "cluster"`)
    if (typeof controller !== 'object' || controller === null || typeof controller.reconcile !== 'function')
      return refuse(`${at} must have a function \`reconcile(client, request, cache)\``)
    parse(controllerSchema, controller, (problem) => refuse(describeProblem(problem, at)))
    const all = [controller.watches, ...(controller.owns ?? []), ...(controller.reads ?? [])]
    if (!all.every((one) => typeof one?.resource === 'string' && typeof one.version === 'string'))
      refuse(
        `${at} must set \`watches\`, and any \`owns\` or \`reads\`, to resource types such as resourceType('v1', 'configmaps', 'ConfigMap')`,
      )
  }
}
