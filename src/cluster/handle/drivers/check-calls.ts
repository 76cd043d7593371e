/** The options of every method of a Cluster, checked at run time. */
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
  where,
} from '../../../base/schema.js'
import { isPlainObject, type OptionSchemas, withCheckedOptions } from '../../../kernel/thread/check-options.js'
import { stopGraceRange } from '../../config/cluster-options.js'
import type { Cluster } from '../../types.js'
import type { JournalQuery } from '../journal.js'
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

export function withCheckedTestApi<Api extends TestApi & Pick<Cluster, 'chaos'>>(cluster: Api): Api {
  withCheckedOptions('cluster.client', cluster.client, {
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
  })
  withCheckedOptions('cluster.pods', cluster.pods, {
    crash: ['rejects', 'value', { ...container, exitCode: number, reason: oneOf('Error', 'OOMKilled') }],
    setReady: ['rejects', 'value', 'value', container],
    writeLog: ['rejects', 'value', 'value', container],
    finish: ['rejects', 'value', namespaced],
  })
  withCheckedOptions('cluster.clock', cluster.clock, { now: ['throws'], advance: ['rejects', 'value', call] })
  withCheckedOptions('cluster.nodes', cluster.nodes, {
    list: ['throws'],
    // It refuses unknown options itself.
    add: ['rejects', 'value'],
    stop: ['rejects', 'value', call],
    start: ['rejects', 'value', call],
    remove: ['rejects', 'value', call],
  })
  withCheckedOptions('cluster.cloud', cluster.cloud, { instances: ['throws'], deleteInstance: ['rejects', 'value', call] })
  withCheckedOptions('cluster.tokens', cluster.tokens, {
    create: ['rejects', { ...call, ttlMs: number, description: string }],
    list: ['rejects', call],
    delete: ['rejects', 'value', call],
  })
  withCheckedOptions('cluster.logs', cluster.logs, { search: ['rejects', { ...call, ...logQuery }] })
  withCheckedOptions('cluster.webhooks', cluster.webhooks, { install: ['rejects', 'value', { ...apply, port: number }] })
  withCheckedOptions('cluster.chaos', cluster.chaos, {
    run: ['throws', 'value', { signal, onEvent: callback, workload, mayIdle: boolean, checks: boolean }],
    randomPlan: ['rejects', 'value', 'value'],
    inject: ['rejects', 'value'],
    heal: ['rejects', 'value'],
    healAll: ['rejects'],
    active: ['throws'],
    monitor: ['rejects'],
    install: ['rejects'],
  })
  withCheckedOptions<TestApi>('cluster', cluster, {
    apply: ['rejects', 'value', apply],
    delete: ['rejects', 'value', { ...deletion, wait: boolean }],
    waitFor: ['rejects', 'value', 'value', namespaced],
    why: ['rejects', 'value', { ...namespaced, field: string, resourceVersion: string }],
    checkpoint: ['rejects', call],
    reset: ['rejects', 'value', call],
    kubeconfigFor: ['rejects', 'value', call],
    diagnostics: ['rejects'],
  })
  return cluster
}

/** The methods that withCheckedTestApi() does not cover. */
export function withCheckedCalls(cluster: Cluster): Cluster {
  withCheckedOptions('cluster.store', cluster.store, {
    status: ['rejects'],
    members: ['rejects'],
    changeMember: ['rejects', 'value', 'value'],
    moveLeader: ['rejects', 'value'],
    snapshot: ['throws'],
    defragment: ['rejects'],
  })
  withCheckedOptions('cluster.federation', cluster.federation, {
    join: ['rejects', 'value', { ...call, kubeconfig: string, context: string, labels: anyObject }],
    unjoin: ['rejects', 'value', { ...call, keepResources: boolean }],
    members: ['rejects', call],
  })
  withCheckedOptions<Omit<Cluster, keyof TestApi>>('cluster', cluster, {
    status: ['rejects'],
    actors: ['rejects'],
    crashes: ['throws'],
    kill: ['rejects', 'value'],
    restart: ['rejects', 'value'],
    journal: ['throws', journalQuery],
    trace: ['throws', { signal, recordsMax: number }],
    stop: ['rejects', { graceMs: stopGraceRange }],
  })
  // As a callback, stop() gets a signal's name, an event or a test context.
  const { stop } = cluster
  cluster.stop = (options) => (isPlainObject(options) ? stop(options) : stop())
  return cluster
}
