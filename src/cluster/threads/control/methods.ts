/** The methods that another process can call, and the facts about each. ../handle/drivers/check-calls.ts has their options. */
import { type MethodName, optionNamesOf } from '../handle/drivers/check-calls.js'

/** Federation needs only a kubeconfig, and a monitor's methods are synchronous. */
export type Method = Exclude<MethodName, `federation.${string}` | 'chaos.monitor'>

interface MethodFacts {
  /** The names of its arguments. A request's body has these fields, and the method's options beside them. */
  readonly args: readonly string[]
  readonly argsAreOptional?: true
  /** The common options of a method that checks its options itself. */
  readonly callOptions?: readonly ('timeoutMs' | 'signal')[]
  /**
   * Its status under /troupe/v1, as docs/reference/test-api.md shows it. A 'stable' method keeps its fields and those of its result in
   * every later release. The result of a 'session' method stays in the cluster's process; see held.ts.
   */
  readonly api: 'stable' | 'unstable' | 'session' | 'refused'
  /** The error of a 'refused' method. */
  readonly refusal?: readonly [action: string, advice: string]
  /** What the library's method returns, if not a promise. Such a method fails by throwing. */
  readonly returns?: 'value' | 'stream'
  /** It is aborted when its client disconnects. Any other call runs to its end, because half of it can be worse than all of it. */
  readonly onlyWaits?: true
  /**
   * What removes its effects, so that the next test file can have the cluster: a reset, or a reset after the file's connections were
   * cut. Without this, a call ends the sharing of the cluster.
   */
  readonly undoneBy?: 'reset' | 'disconnect'
}

export const methods: Readonly<Record<Method, MethodFacts>> = {
  apply: { args: ['manifests'], api: 'stable', undoneBy: 'reset' },
  delete: { args: ['manifests'], api: 'stable', undoneBy: 'reset' },
  waitFor: { args: ['ref', 'condition'], api: 'stable', undoneBy: 'reset', onlyWaits: true },
  why: { args: ['ref'], api: 'stable', undoneBy: 'disconnect' },
  settled: { args: [], api: 'stable', undoneBy: 'reset', onlyWaits: true },
  checkpoint: { args: [], api: 'stable', undoneBy: 'reset' },
  reset: { args: ['checkpoint'], api: 'stable', argsAreOptional: true, undoneBy: 'reset' },
  kubeconfigFor: { args: ['identity'], api: 'stable', undoneBy: 'disconnect' },
  diagnostics: { args: [], api: 'stable', undoneBy: 'reset' },
  status: { args: [], api: 'stable', undoneBy: 'reset' },
  actors: { args: [], api: 'stable', undoneBy: 'reset' },
  crashes: { args: [], api: 'stable', undoneBy: 'reset', returns: 'value' },
  kill: { args: ['name'], api: 'stable' },
  restart: { args: ['name'], api: 'stable' },
  journal: { args: [], api: 'session', undoneBy: 'reset', returns: 'stream' },
  trace: { args: [], api: 'session', undoneBy: 'disconnect', returns: 'stream' },
  stop: { args: [], api: 'refused', refusal: ['stop the cluster', 'only the process that started it can'] },
  'client.get': { args: ['ref'], api: 'unstable', undoneBy: 'reset' },
  'client.list': { args: ['type'], api: 'unstable', undoneBy: 'reset' },
  'client.watch': { args: ['type'], api: 'session', undoneBy: 'disconnect', returns: 'stream' },
  'client.create': { args: ['object'], api: 'unstable', undoneBy: 'reset' },
  'client.update': { args: ['object'], api: 'unstable', undoneBy: 'reset' },
  'client.patch': { args: ['ref', 'patch'], api: 'unstable', undoneBy: 'reset' },
  'client.delete': { args: ['ref'], api: 'unstable', undoneBy: 'reset' },
  'client.logs': { args: ['ref'], api: 'unstable', undoneBy: 'reset' },
  'client.exec': { args: ['ref', 'command'], api: 'unstable' },
  'client.portForward': { args: ['ref', 'port'], api: 'session' },
  'client.apiResources': { args: [], api: 'unstable', undoneBy: 'reset' },
  'client.apiVersions': { args: [], api: 'unstable', undoneBy: 'reset' },
  'client.version': { args: [], api: 'unstable', undoneBy: 'reset' },
  'client.raw': { args: ['path'], api: 'unstable', undoneBy: 'disconnect' },
  'pods.crash': { args: ['pod'], api: 'stable', undoneBy: 'reset' },
  'pods.setReady': { args: ['pod', 'ready'], api: 'stable', undoneBy: 'reset' },
  'pods.writeLog': { args: ['pod', 'text'], api: 'stable', undoneBy: 'reset' },
  'pods.finish': { args: ['pod'], api: 'stable', undoneBy: 'reset' },
  'clock.now': { args: [], api: 'stable', undoneBy: 'reset', returns: 'value' },
  'clock.sleep': { args: ['duration'], api: 'unstable', undoneBy: 'reset', onlyWaits: true },
  'clock.advance': { args: ['duration'], api: 'stable' },
  'nodes.list': { args: [], api: 'stable', undoneBy: 'reset', returns: 'value' },
  'nodes.add': { args: [], api: 'stable', callOptions: ['timeoutMs', 'signal'] },
  'nodes.stop': { args: ['name'], api: 'stable' },
  'nodes.start': { args: ['name'], api: 'stable' },
  'nodes.remove': { args: ['name'], api: 'stable' },
  'cloud.instances': { args: [], api: 'stable', undoneBy: 'reset', returns: 'value' },
  'cloud.deleteInstance': { args: ['name'], api: 'stable' },
  'tokens.create': { args: [], api: 'stable' },
  'tokens.list': { args: [], api: 'stable', undoneBy: 'reset' },
  'tokens.delete': { args: ['token'], api: 'stable' },
  'logs.search': { args: [], api: 'stable' },
  'webhooks.install': { args: ['manifests'], api: 'stable', undoneBy: 'reset' },
  'chaos.run': { args: ['plan'], api: 'session', returns: 'stream' },
  'chaos.randomPlan': { args: ['plan', 'namespace'], api: 'unstable' },
  'chaos.searchPlans': { args: ['plan'], api: 'unstable' },
  'chaos.inject': { args: [], api: 'stable' },
  'chaos.heal': { args: ['id'], api: 'stable' },
  'chaos.healAll': { args: [], api: 'stable' },
  'chaos.active': { args: [], api: 'stable', undoneBy: 'reset', returns: 'value' },
  // A ChaosPlan object can have a command as its probe.
  'chaos.install': {
    args: [],
    api: 'refused',
    refusal: ['enable chaos objects', 'start the cluster with the option chaos, or with --chaos'],
  },
  'store.status': { args: [], api: 'stable', undoneBy: 'reset' },
  'store.members': { args: [], api: 'stable', undoneBy: 'reset' },
  'store.changeMember': { args: ['action', 'name'], api: 'stable' },
  'store.moveLeader': { args: ['to'], api: 'stable', argsAreOptional: true },
  'store.snapshot': { args: [], api: 'session', returns: 'stream' },
  'store.defragment': { args: [], api: 'stable' },
}

/** The paths of all of a Cluster's methods. */
export const methodPaths: readonly string[] = [
  ...Object.keys(methods),
  'chaos.monitor',
  'federation.join',
  'federation.unjoin',
  'federation.members',
]

/** Undefined for a name that is not in the table. */
export const factsOf = (name: string): MethodFacts | undefined => (Object.hasOwn(methods, name) ? methods[name as Method] : undefined)

/** Undefined if the method checks its options itself. */
export const optionsOf = (method: Method): readonly string[] | undefined => optionNamesOf(method, methods[method].args.length)

export const takesOption = (method: Method, option: 'timeoutMs' | 'signal'): boolean =>
  (optionsOf(method) ?? methods[method].callOptions ?? []).includes(option)

/** The arguments that must be strings. */
export const textFields: readonly string[] = ['name', 'id', 'token', 'type', 'path', 'action', 'namespace', 'to']

/** The fields that can be bytes or a model of @kubernetes/client-node. */
export const wrappedFields: readonly string[] = ['ref', 'pod', 'object', 'patch', 'body', 'stdin']
