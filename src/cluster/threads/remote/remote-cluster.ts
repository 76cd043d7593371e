/** A Cluster whose methods run in another process. */

import { CodedError } from '../../../base/errors.js'
import type { RunOptions } from '../../../faults/nemesis.js'
import { exactJson, parseExact } from '../../../kubernetes/api/codec/exact-json.js'
import type { ManifestSource } from '../../config/manifest-source.js'
import { type Method, methods } from '../control/methods.js'
import { type Description, type Fields, notRemote, resultOf } from '../control/wire.js'
import { type MethodName, withCheckedCalls, withCheckedTestApi } from '../handle/drivers/check-calls.js'
import { splitMethodPath } from '../handle/method-path.js'
import type { CallOptions } from '../handle/options.js'
import type { Cluster } from '../types.js'
import { requestOf } from './arguments.js'
import { ownProcessAdvice, runPlan, waitForPredicate } from './callbacks.js'
import { Calls } from './calls.js'
import type { SessionClient } from './session-client.js'

export interface Access {
  readonly members: Pick<Cluster, 'server' | 'kubeconfig'> & Partial<Cluster>
  /** Makes manifests readable for the cluster's process. */
  portable(source: ManifestSource, options: CallOptions): unknown
}

type Methods = Partial<Record<MethodName, (...args: unknown[]) => unknown>>

export function remoteCluster(session: SessionClient, description: Description, access: Access): Cluster {
  const calls = new Calls(session)
  const implemented: Methods = {
    ...Object.fromEntries(Object.keys(methods).map((name) => [name, (...args: unknown[]) => calls.plain(requestOf(name as Method, args))])),
    ...liveMethods(session),
    ...streamMethods(calls, description),
    ...holdingMethods(calls),
    ...localMethods(calls, access),
  }
  const members: Fields = {
    ...description.members,
    ...access.members,
    get state() {
      return session.live.state
    },
    events: { [Symbol.asyncIterator]: () => calls.stream({ method: 'events' }) },
    [Symbol.asyncDispose]: () => cluster.stop(),
  }
  for (const [path, method] of Object.entries(implemented)) {
    const [name, group] = splitMethodPath(path)
    Object.assign(group ? Object((members[group] ??= {})) : members, { [name]: method })
  }
  const cluster = withCheckedCalls(withCheckedTestApi(members as unknown as Cluster))
  void session.follow()
  return Object.defineProperty(cluster, Symbol.for('troupe.internals'), {
    get() {
      throw notRemote('serve the dashboard', ownProcessAdvice)
    },
  })
}

function liveMethods(session: SessionClient): Methods {
  const copy = (value: unknown) => parseExact(exactJson(value))
  return {
    crashes: () => copy(session.live.crashes),
    'clock.now': () => new Date(Date.now() + session.live.clockOffsetMs),
    'nodes.list': () => copy(session.live.nodes),
    'chaos.active': () => copy(session.live.chaos),
    'cloud.instances': () => copy(resultOf(session.live.instances)),
  }
}

function streamMethods(calls: Calls, { traceHeader }: Description): Methods {
  return {
    async *'client.watch'(...args) {
      yield* calls.stream(requestOf('client.watch', args))
    },
    async *journal(...args) {
      yield* calls.stream(requestOf('journal', args), Boolean(Object(args[0]).follow))
    },
    async *'store.snapshot'() {
      for await (const text of calls.stream<string>({ method: 'store.snapshot' }, false)) yield Buffer.from(text, 'base64')
    },
    trace(...args) {
      if (calls.session.live.state === 'stopped') throw new CodedError('NotRunning', 'Cannot record the cluster: it is stopped')
      return Object.assign(calls.stream(requestOf('trace', args)), { header: traceHeader })
    },
    waitFor: (ref, condition, options) =>
      typeof condition === 'function'
        ? waitForPredicate(calls, ref, (object) => condition(object), options)
        : calls.plain(requestOf('waitFor', [ref, condition, options])),
    'chaos.run': (plan, options) => runPlan(calls, plan, options as RunOptions),
  }
}

function holdingMethods(calls: Calls): Methods {
  const checkpoints = new WeakMap<object, number>()
  return {
    checkpoint: (...args) =>
      calls.held(requestOf('checkpoint', args), (checkpoint: object, call) => {
        checkpoints.set(checkpoint, call)
        return Object.freeze(checkpoint)
      }),
    reset: (checkpoint, options) =>
      calls.plain(requestOf('reset', [checkpoint === undefined ? undefined : (checkpoints.get(Object(checkpoint)) ?? 0), options])),
    'chaos.inject': (...args) =>
      calls.held(requestOf('chaos.inject', args), (fault: object, call) => ({
        ...fault,
        hits: () => calls.plain({ method: 'held.read', fields: { call } }),
      })),
    'client.portForward': (...args) =>
      calls.held(requestOf('client.portForward', args), (forward: object, call) => {
        const close = () => calls.close(call)
        return { ...forward, close, [Symbol.asyncDispose]: close }
      }),
  }
}

/** The methods that need this process's files, or its address of the server. */
function localMethods(calls: Calls, { members, portable }: Access): Methods {
  const withManifests = (method: Method) => async (source: unknown, options: unknown) =>
    calls.plain(requestOf(method, [await portable(source as ManifestSource, options ?? {}), options]))
  const ofHub =
    (name: keyof Cluster['federation']) =>
    async (...args: unknown[]) =>
      Reflect.apply((await import('../federation.js')).clusterFederation(members.kubeconfig)[name], undefined, args)
  return {
    apply: withManifests('apply'),
    delete: withManifests('delete'),
    'webhooks.install': withManifests('webhooks.install'),
    'federation.join': ofHub('join'),
    'federation.unjoin': ofHub('unjoin'),
    'federation.members': ofHub('members'),
    'chaos.monitor': () => Promise.reject(notRemote('call chaos.monitor()', ownProcessAdvice)),
    kubeconfigFor: async (...args) => withServer(await calls.plain(requestOf('kubeconfigFor', args)), members.server),
    stop: (...args) => (calls.session.live.state === 'stopped' ? undefined : calls.plain(requestOf('stop', args))),
  }
}

const withServer = (kubeconfig: string, server: string): string =>
  kubeconfig.replace(/"server": ".*"/, () => `"server": ${JSON.stringify(server)}`)
