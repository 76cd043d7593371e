/** The first step of a cluster's stop: its containers end while the API, DNS and Services still work. */

import type { Context } from '../../kernel/context.js'
import type { KubeletProtocol } from '../../kubernetes/node/kubelet/protocol.js'
import type { ClusterOptions, ClusterSettings } from '../config/options.js'
import type { DataDir } from './drivers/data-dir.js'

interface Stopping {
  readonly settings: ClusterSettings
  readonly options: ClusterOptions
  readonly dataDir: DataDir
  readonly context: Context
}

const graceMsDefault = 10_000
/** What a kubelet may add: two seconds after a preStop hook that used up the grace period, and the pods' last statuses. */
const overrunMsMax = 8_000

/** Never rejects. The runtime server kills whatever is left when it stops. */
export async function shutDownNodes({ settings, options, dataDir, context }: Stopping, requestedMs: number | undefined): Promise<void> {
  const graceMs = settings.runtime === 'sim' ? 0 : (requestedMs ?? options.stopGraceMs ?? (dataDir.ephemeral ? 0 : graceMsDefault))
  if (graceMs === 0 && dataDir.ephemeral && !settings.externalEtcd) return
  const kubelets = context.running().filter(({ role }) => role === 'kubelet')
  await Promise.allSettled(
    kubelets.map(({ name }) => context.actor<KubeletProtocol>(name).call('shutDown', { graceMs }, { timeoutMs: graceMs + overrunMsMax })),
  )
}
