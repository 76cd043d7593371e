/** Decides which actors take part in leader election. It is on by default with an external etcd, which other hosts may share. */

import type { Context } from '../../../kernel/context.js'
import type { WorkerSpec } from '../../../kernel/supervision/child-spec.js'
import type { Supervisor } from '../../../kernel/supervision/supervisor.js'
import type { ApiServerProtocol } from '../../../kubernetes/apiserver/protocol.js'
import { defaultElection, type Election, electorName } from '../../../kubernetes/client/leadership.js'
import type { ClusterSettings } from '../../config/options.js'
import { worker } from './workers.js'

/** The `election` part of an actor's configuration. `component` is the default name of the Lease. */
export function electionOf({ components, externalEtcd }: ClusterSettings, component: string): { readonly election?: Election } {
  const { enabled = externalEtcd !== undefined, ...given } = components?.elections?.[component] ?? {}
  return enabled ? { election: { ...defaultElection(component), ...given } } : {}
}

/** The host's elector, if any actor may need it. The first that does wakes it. */
export function electorOf(settings: ClusterSettings): WorkerSpec[] {
  if (!settings.externalEtcd && !Object.values(settings.components?.elections ?? {}).some(({ enabled }) => enabled)) return []
  return [worker('elector', electorName, { identity: settings.sharedHost?.identity ?? settings.name }, { onDemand: 'dormant' })]
}

/** Releases this host's Leases while its API servers still run, so that the other hosts need not wait for them to expire. */
export async function handOver(settings: ClusterSettings, supervisor: Supervisor, context: Context): Promise<void> {
  if (electorOf(settings).length === 0) return
  const servers = context.running().filter(({ role }) => role === 'apiserver')
  await Promise.allSettled([
    supervisor.stopChild('control-plane'),
    ...servers.map(({ name }) => context.actor<ApiServerProtocol>(name).call('withdraw', {}, { timeoutMs: 2000 })),
  ])
}
