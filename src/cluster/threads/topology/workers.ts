/** Builds the child specs of a cluster's supervision tree, with each actor's configuration typed by its entry in actors/. */

import type { Backoff, ChildSpec, SupervisorSpec, WorkerSpec } from '../../../kernel/supervision/child-spec.js'
import type { ApiServerConfig } from '../../../kubernetes/apiserver/config.js'
import type { ControllerConfig } from '../../../kubernetes/controllers/config.js'
import type { ActivatorConfig } from '../../../kubernetes/controllers/framework/activation/config.js'
import type { ElectorConfig } from '../../../kubernetes/controllers/framework/election/config.js'
import type { FederationConfig } from '../../../kubernetes/federation/config.js'
import type { DnsConfig } from '../../../kubernetes/node/dns/config.js'
import type { KubeletConfig } from '../../../kubernetes/node/kubelet/config.js'
import type { ProxyConfig } from '../../../kubernetes/node/proxy/config.js'
import type { RoutesConfig } from '../../../kubernetes/node/routes/config.js'
import type { SchedulerConfig } from '../../../kubernetes/scheduler/config.js'
import type { StoreReplicaConfig } from '../../../store/config.js'
import type { StoreProxyConfig } from '../../../store/etcd/proxy/config.js'

interface ActorConfigs {
  readonly 'store-replica': StoreReplicaConfig
  readonly 'store-proxy': StoreProxyConfig
  readonly apiserver: ApiServerConfig
  readonly scheduler: SchedulerConfig
  readonly controller: ControllerConfig
  readonly activator: ActivatorConfig
  readonly elector: ElectorConfig
  readonly federation: FederationConfig
  readonly kubelet: KubeletConfig
  readonly proxy: ProxyConfig
  readonly dns: DnsConfig
  readonly routes: RoutesConfig
  /** An add-on's definition builds its own configuration. */
  readonly [addon: `${string}-addon`]: unknown
}

/** The role is the entry's name, except that the activator counts as a controller and add-ons share one role. */
const roleOf = (entry: string): string => (entry === 'activator' ? 'controller' : entry.endsWith('-addon') ? 'addon' : entry)

export function worker<Entry extends keyof ActorConfigs>(
  entry: Entry,
  name: string,
  config: ActorConfigs[Entry],
  overrides: Partial<WorkerSpec> = {},
): WorkerSpec {
  const start = { role: roleOf(entry), name, entry, config, ...(entry === 'controller' ? { codeCache: name } : {}) }
  return { type: 'worker', start, restart: 'permanent', shutdownMs: 5_000, startMs: 30_000, ...overrides }
}

/** Adds fields to the configuration of a worker that has this entry. Any other worker is returned unchanged. */
export function extendConfig<Entry extends keyof ActorConfigs>(
  spec: WorkerSpec,
  entry: Entry,
  fields: (config: ActorConfigs[Entry]) => Partial<ActorConfigs[Entry]>,
): WorkerSpec {
  if (spec.start.entry !== entry) return spec
  const config = spec.start.config as ActorConfigs[Entry] & object
  return { ...spec, start: { ...spec.start, config: { ...config, ...fields(config) } } }
}

/** The first restart is immediate. Repeated ones slow down to one in ten seconds. */
const backoff: Backoff = { minMs: 0, maxMs: 10_000, jitter: 0.2, resetAfterMs: 10_000 }

/**
 * Restart limits multiply over the levels of a tree, so only the lowest level gets the generous default. A chaos plan may kill one actor
 * ten times in five seconds, or each of many twice. An actor that cannot start at all is slowed by its backoff before it reaches the limit.
 */
export function supervisor(name: string, children: readonly ChildSpec[], intensity = Math.max(30, 2 * children.length)): SupervisorSpec {
  return {
    type: 'supervisor',
    name,
    strategy: 'one-for-one',
    // A child that exceeds the limit stays down and is retried periodically. Its siblings keep running.
    onGiveUp: 'degrade',
    intensity,
    periodMs: 5_000,
    backoff,
    order: 'parallel',
    children,
  }
}
