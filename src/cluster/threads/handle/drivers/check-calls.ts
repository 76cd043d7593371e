/** The options of every method of a Cluster, checked at run time. */

import { isPlainObject, type OptionSchemas, type Signatures, withCheckedOptions } from '../../../../base/platform/check-options.js'
import {
  anyObject,
  boolean,
  callback,
  custom,
  either,
  matches,
  number,
  object,
  oneOf,
  orOff,
  signal,
  string,
  strings,
  where,
} from '../../../../base/schema.js'
import { stopGraceRange } from '../../../config/cluster-options.js'
import type { Cluster } from '../../types.js'
import type { JournalQuery } from '../journal.js'
import { splitMethodPath } from '../method-path.js'
import type { TestApi } from '../types.js'

/** Also as text, which is how it comes from an environment variable. */
const count = where(either(number, string), 'a whole number', (value) => /^\d+$/.test(String(value)))
/** 'All' is the API's spelling, and 'server' is kubectl's. */
const dryRun = custom('a boolean', (value) => matches(boolean, value) || ['All', 'server'].includes(String(value)))
const bytes = custom('a Uint8Array', ArrayBuffer.isView)
const body = custom('a string, bytes, an object or an array', (value) => typeof value === 'string' || typeof value === 'object')

const call = { timeoutMs: number, signal }
const namespaced = { ...call, namespace: orOff(string) }
const one = { ...namespaced, subresource: string }
const selection = { ...namespaced, allNamespaces: boolean, labelSelector: string, fieldSelector: string }
const selectorWait = { ...namespaced, labelSelector: string }
const write = { ...namespaced, dryRun, fieldManager: string }
const apply = { ...write, force: boolean }
const deletion = {
  ...namespaced,
  dryRun,
  gracePeriodSeconds: number,
  propagationPolicy: oneOf('Background', 'Foreground', 'Orphan'),
  preconditions: object({ uid: string, resourceVersion: string }),
}
const container = { ...namespaced, container: string }
const logs = { ...container, previous: boolean, timestamps: boolean, tailLines: count, sinceSeconds: count, limitBytes: count }
const logSource = { namespace: string, pod: string, container: string, node: string, actor: string, selector: string }
const logQuery = { ...logSource, text: string, regex: string, source: oneOf('pod', 'actor'), since: number, until: number, limit: number }
const workload = orOff(object({ writers: number, everyMs: number, onWrite: callback }))

export const journalQuery: OptionSchemas<JournalQuery> = {
  actor: string,
  kind: oneOf('log', 'event'),
  tail: number,
  follow: boolean,
  signal,
}

const testGroups = ['client', 'pods', 'clock', 'nodes', 'cloud', 'tokens', 'logs', 'webhooks', 'chaos'] as const
const otherGroups = ['store', 'federation'] as const
type Group = (typeof testGroups | typeof otherGroups)[number]

const groups: { readonly [Name in Group]: Signatures<Cluster[Name]> } = {
  client: {
    get: ['rejects', 'value', one],
    list: ['rejects', 'value', { ...selection, limit: number }],
    watch: ['throws', 'value', selection],
    create: ['rejects', 'value', write],
    update: ['rejects', 'value', { ...one, ...write }],
    patch: ['rejects', 'value', 'value', { ...one, ...write, type: oneOf('merge', 'strategic', 'json') }],
    delete: ['rejects', 'value', deletion],
    logs: ['rejects', 'value', logs],
    exec: ['rejects', 'value', 'value', { ...container, stdin: either(string, bytes) }],
    portForward: ['rejects', 'value', 'value', { ...namespaced, localPort: count }],
    apiResources: ['rejects', call],
    apiVersions: ['rejects', call],
    version: ['rejects', call],
    raw: ['rejects', 'value', { ...call, method: oneOf('GET', 'POST', 'PUT', 'PATCH', 'DELETE'), body, headers: anyObject }],
  },
  pods: {
    crash: ['rejects', 'value', { ...container, exitCode: number, reason: oneOf('Error', 'OOMKilled'), message: string }],
    setReady: ['rejects', 'value', 'value', container],
    writeLog: ['rejects', 'value', 'value', container],
    finish: ['rejects', 'value', { ...namespaced, message: string }],
  },
  clock: { now: ['throws'], sleep: ['rejects', 'value', { signal }], advance: ['rejects', 'value', call] },
  nodes: {
    list: ['throws'],
    // It refuses unknown options itself.
    add: ['rejects', 'value'],
    stop: ['rejects', 'value', call],
    start: ['rejects', 'value', call],
    remove: ['rejects', 'value', call],
  },
  cloud: { instances: ['throws'], deleteInstance: ['rejects', 'value', call] },
  tokens: {
    create: ['rejects', { ...call, ttlMs: number, description: string }],
    list: ['rejects', call],
    delete: ['rejects', 'value', call],
  },
  logs: { search: ['rejects', { ...call, ...logQuery }] },
  webhooks: { install: ['rejects', 'value', { ...apply, port: number }] },
  chaos: {
    run: ['throws', 'value', { signal, onEvent: callback, workload, mayIdle: boolean, checks: boolean }],
    randomPlan: ['rejects', 'value', 'value'],
    searchPlans: ['rejects', 'value', { namespaces: strings, faults: strings }],
    inject: ['rejects', 'value'],
    heal: ['rejects', 'value'],
    healAll: ['rejects'],
    active: ['throws'],
    monitor: ['rejects'],
    install: ['rejects'],
  },
  store: {
    status: ['rejects'],
    members: ['rejects'],
    changeMember: ['rejects', 'value', 'value'],
    moveLeader: ['rejects', 'value'],
    snapshot: ['throws'],
    defragment: ['rejects'],
  },
  federation: {
    join: ['rejects', 'value', { ...call, kubeconfig: string, context: string, labels: anyObject }],
    unjoin: ['rejects', 'value', { ...call, keepResources: boolean }],
    members: ['rejects', call],
  },
}

const testMethods: Signatures<TestApi> = {
  apply: ['rejects', 'value', apply],
  delete: ['rejects', 'value', { ...deletion, wait: boolean }],
  waitFor: ['rejects', 'value', 'value', selectorWait],
  why: ['rejects', 'value', { ...namespaced, field: string, resourceVersion: string }],
  settled: ['rejects', call],
  checkpoint: ['rejects', call],
  reset: ['rejects', 'value', call],
  kubeconfigFor: ['rejects', 'value', call],
  diagnostics: ['rejects'],
}

const otherMethods: Signatures<Omit<Cluster, keyof TestApi>> = {
  status: ['rejects'],
  actors: ['rejects'],
  crashes: ['throws'],
  kill: ['rejects', 'value'],
  restart: ['rejects', 'value'],
  journal: ['throws', journalQuery],
  trace: ['throws', { signal, recordsMax: number }],
  stop: ['rejects', { graceMs: stopGraceRange }],
}

/** Such as 'reset' or 'clock.advance'. */
export type MethodName =
  keyof typeof testMethods | keyof typeof otherMethods | { [Name in Group]: `${Name}.${keyof (typeof groups)[Name] & string}` }[Group]

/** The option names of a method's argument. Undefined if the method checks that argument itself. */
export function optionNamesOf(method: MethodName, argument: number): string[] | undefined {
  const [name, group] = splitMethodPath(method)
  const options = Reflect.get(group ? groups[group as Group] : { ...testMethods, ...otherMethods }, name)[argument + 1]
  return options === 'value' ? undefined : Object.keys(options ?? {})
}

export function withCheckedTestApi<Api extends TestApi & Pick<Cluster, 'chaos'>>(cluster: Api): Api {
  for (const name of testGroups) withCheckedOptions<object>(`cluster.${name}`, cluster[name], groups[name])
  withCheckedOptions<TestApi>('cluster', cluster, testMethods)
  return cluster
}

/** The methods that withCheckedTestApi() does not cover. */
export function withCheckedCalls(cluster: Cluster): Cluster {
  for (const name of otherGroups) withCheckedOptions<object>(`cluster.${name}`, cluster[name], groups[name])
  withCheckedOptions<Omit<Cluster, keyof TestApi>>('cluster', cluster, otherMethods)
  // As a callback, stop() gets a signal's name, an event or a test context.
  const { stop } = cluster
  cluster.stop = (options) => (isPlainObject(options) ? stop(options) : stop())
  return cluster
}
