import { exactJson } from '../../api/codec/exact-json.js'
import { CodedError } from '../../base/errors.js'
import { controlOf } from '../../cluster/control/endpoint.js'
import type { CallOptions, Cluster, LogOptions, LogQuery, NodeOptions, TokenOptions, WhyOptions } from '../../index.js'
import { send } from './client.js'
import { dashboardControls } from './dashboard.js'

type Named = CallOptions & { readonly name: string }

export function controlsOf(cluster: Cluster) {
  const now = () => ({ now: cluster.clock.now().toISOString() })
  return {
    checkpoint: async ({ name, ...options }: Named) =>
      void (await controlOf(cluster).checkpoints.save(name, () => cluster.checkpoint(options))),
    reset: ({ name, ...options }: CallOptions & { readonly name: string | undefined }) =>
      cluster.reset(controlOf(cluster).checkpoints.get(name), options),
    ...dashboardControls(cluster),
    now,
    advance: ({ duration, ...options }: CallOptions & { readonly duration: string }) => cluster.clock.advance(duration, options).then(now),
    'chaos-inject': async ({ fault }: { readonly fault: Record<string, unknown> }) => {
      const { id, actors, hits } = await cluster.chaos.inject(fault)
      return { id, actors, hits: await hits() }
    },
    'chaos-heal': async ({ id }: { readonly id: string }) => ({ hits: await cluster.chaos.heal(id) }),
    diagnostics: () => cluster.diagnostics(),
    'api-resources': (options: CallOptions) => cluster.client.apiResources(options),
    /** A List as JSON text, which keeps 64-bit integers. Empty text if there is no object. */
    list: async ({ resource, ...options }: CallOptions & { readonly resource: string }) => {
      const items = await cluster.client.list(resource, { ...options, allNamespaces: true })
      return items.length > 0 ? `${exactJson({ apiVersion: 'v1', kind: 'List', items }, 2)}\n` : ''
    },
    'pod-log': ({ name, ...options }: Named & LogOptions) => cluster.client.logs(`pod/${name}`, options),
    'token-create': (options: TokenOptions) => cluster.tokens.create(options),
    'token-list': (options: CallOptions) => cluster.tokens.list(options),
    'token-delete': ({ name, ...options }: Named) => cluster.tokens.delete(name, options),
    search: (query: LogQuery) => cluster.logs.search(query),
    why: ({ object, ...options }: WhyOptions & { readonly object: string }) => cluster.why(object, options),
    'instance-list': () => cluster.cloud.instances(),
    'instance-delete': ({ name, ...options }: Named) => cluster.cloud.deleteInstance(name, options),
    'node-list': () => cluster.nodes.list(),
    'node-add': (options: NodeOptions) => cluster.nodes.add(options),
    'node-stop': ({ name, ...options }: Named) => cluster.nodes.stop(name, options),
    'node-start': ({ name, ...options }: Named) => cluster.nodes.start(name, options),
    'node-remove': ({ name, ...options }: Named) => cluster.nodes.remove(name, options),
  }
}

export type Controls = ReturnType<typeof controlsOf>

/** Resolves with the body of the response. */
export async function runControl(controls: Controls, name: string, params: unknown): Promise<unknown> {
  if (!Object.hasOwn(controls, name)) throw new CodedError('NotFound', `Cannot run "${name}": no such command`)
  return (await controls[name as keyof Controls](params as never)) ?? {}
}

/** Rejects with the cluster's CodedError, or 'NotRunning'. */
export function sendControl(socketPath: string, name: keyof Controls, params: object, timeoutMs: number): Promise<unknown> {
  const body = { ...params, timeoutMs }
  // The cluster's own timeout fires first, and gives a better message.
  return send(socketPath, `POST /control/${name}`, { body, timeoutMs: timeoutMs + 10_000 }).json()
}
