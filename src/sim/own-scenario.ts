/**
 * A user's own scenario: controllers as plain functions, what users ask of the cluster, and what must hold beside the invariants of every
 * Kubernetes cluster. What a user writes is checked here before anything starts. Guide: docs/guides/simulate.md.
 */
import type { KubeObject } from '../api/meta/object.js'
import { CodedError, messageOf } from '../base/errors.js'
import type { Invariant } from '../chaos/invariants/invariant.js'
import type { EndStateMask } from '../chaos/invariants/kubernetes/same-end-state.js'
import { type ExpectedCrash, problemOfExpectedCrashes } from './crash-watch.js'
import { type RejectionScope, reportingTimers } from './own-actor.js'
import { type OwnController, ownControllerActor } from './own-controller.js'
import { awaitControllers, reportControllers } from './own-progress.js'
import { playJudged } from './scenarios/judged.js'
import type { Scenario } from './scenarios/scenario.js'
import type { Stagehand } from './stagehand.js'

/** A user-defined scenario, for `troupe sim --scenario-file` and the functions of `troupe/sim`. */
export interface OwnScenario {
  /** The name used in results. Default 'own'. */
  readonly name?: string
  /** 'api' (default) starts the store and an API server. 'cluster' adds the built-in controllers, the scheduler and nodes. */
  readonly cast?: 'api' | 'cluster'
  /** Number of nodes when `cast` is 'cluster'. Default 1. */
  readonly nodes?: number
  /** Number of store replicas. Default 3. */
  readonly replicas?: number
  /** Your controllers, keyed by actor name. */
  readonly controllers?: Readonly<Record<string, OwnController>>
  /** The workload. Any request can fail, and a request with no response may still have taken effect. */
  readonly play: (hand: Stagehand) => Promise<void>
  /** Checks the final state. Receives every object and returns one message per problem. */
  readonly finally?: (objects: readonly KubeObject[]) => readonly string[]
  /** Extra invariants to check throughout the run. */
  readonly invariants?: readonly Invariant[]
  /** Extra kinds and field paths to ignore when comparing the final state with the run without faults. */
  readonly mask?: { readonly kinds?: readonly string[]; readonly paths?: readonly string[] }
  /** Length of the fault injection period in virtual milliseconds. `play` should finish within it. Default 5000. */
  readonly faultsMs?: number
  /** If it is set, any other crash fails the run. Otherwise only failed assertions and programming errors do. */
  readonly expectedCrashes?: readonly ExpectedCrash[]
}

const fields: ReadonlySet<string> = new Set<keyof OwnScenario>([
  'name',
  'cast',
  'nodes',
  'replicas',
  'controllers',
  'play',
  'finally',
  'invariants',
  'mask',
  'faultsMs',
  'expectedCrashes',
])

const unscoped: RejectionScope = () => (run) => run()

/** The scenario that can be played. Throws CodedError 'InvalidScenario' for what is none; `where` is told with it. */
export function ownScenario(value: unknown, where = 'the scenario', rejectionScope = unscoped): Scenario {
  const own = check(value, where)
  const { name = 'own', cast = 'api', nodes = 1, replicas = 3, controllers = {}, play, invariants = [], mask, faultsMs = 5_000 } = own
  const judges = own.finally ? [...invariants, atTheEnd(own.finally)] : invariants
  const endMask: Partial<EndStateMask> = mask ? { kinds: new Set(mask.kinds ?? []), paths: mask.paths ?? [] } : {}
  return {
    name,
    description: `${Object.keys(controllers).join(', ') || 'no controllers'}, ${where}`,
    cast,
    nodes,
    replicas,
    directed: true,
    exhaustible: true,
    own: (onUnchecked) =>
      Object.entries(controllers).map(([actor, controller]) =>
        ownControllerActor(actor, controller, reportingTimers(rejectionScope, `Controller "${actor}"`, onUnchecked)),
      ),
    expectedCrashes: own.expectedCrashes,
    async play(hand, options) {
      const { signal, crash } = hand.context
      const scope = reportingTimers(rejectionScope, 'play()', options.onUnchecked)
      const enter = scope(signal, (cause) => crash(new Error(`Unhandled rejection in play(): ${messageOf(cause)}`, { cause })))
      const names = Object.keys(controllers)
      await playJudged(hand, options, {
        work: () => enter(async () => play(hand)),
        converged: () => awaitControllers(hand, names),
        faultsMs,
        workload: false,
        invariants: judges,
        mask: endMask,
        rests: true,
      }).finally(() => reportControllers(hand, names, options))
    },
  }
}

function atTheEnd(judge: (objects: readonly KubeObject[]) => readonly string[]): Invariant {
  return {
    name: 'Finally',
    description: "The scenario's `finally` check passes.",
    source: 'the scenario',
    begin: () => ({
      finish(world) {
        const problems = judge(world.everything())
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
  if (typeof value !== 'object' || value === null) return refuse('it must be an object with a function `play`')
  const scenario = value as Record<string, unknown>
  const checkFields = (object: object, valid: readonly string[], of = ''): void => {
    const unknown = Object.keys(object).find((field) => !valid.includes(field))
    if (unknown !== undefined) refuse(`unknown field "${unknown}"${of}; valid fields: ${valid.join(', ')}`)
  }
  checkFields(scenario, [...fields])
  checkFields(scenario['mask'] ?? {}, ['kinds', 'paths'], ' of mask')
  const problem = problemOfExpectedCrashes(scenario['expectedCrashes'])
  if (problem) refuse(problem)
  if (typeof scenario['play'] !== 'function') refuse('it must have a function `play(hand)` that runs the workload')
  if (scenario['cast'] !== undefined && scenario['cast'] !== 'api' && scenario['cast'] !== 'cluster')
    refuse(`cast must be "api" or "cluster", got ${JSON.stringify(scenario['cast'])}`)
  for (const field of ['nodes', 'replicas', 'faultsMs'])
    if (scenario[field] !== undefined && !(Number.isInteger(scenario[field]) && Number(scenario[field]) >= 1))
      refuse(`${field} must be a positive integer, got ${JSON.stringify(scenario[field])}`)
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
