/** The supervision tree of a joined node: its kubelet, proxy and DNS, each in its own thread. */

import { join } from 'node:path'
import type { Versioned } from '../../base/kubernetes-version.js'
import { limits } from '../../base/limits.js'
import type { LogRecord } from '../../base/log.js'
import { randomSeed } from '../../base/platform/random-seed.js'
import { createSystemClock } from '../../base/platform/system-clock.js'
import { createRandom } from '../../base/random.js'
import type { SupervisorSpec, WorkerSpec } from '../../kernel/supervision/child-spec.js'
import { createSupervisor, type Supervisor } from '../../kernel/supervision/supervisor.js'
import { createThreadHost } from '../../kernel/thread/host.js'
import type { KubeletSettings } from '../config/kubelet-settings.js'
import type { Journal } from '../threads/handle/journal.js'
import { entryOf } from '../threads/topology/entries.js'
import { supervisor, worker } from '../threads/topology/workers.js'
import { type CredentialsOwner, kubeconfigIn, servingFileIn } from './credentials.js'

export interface NodePlan extends CredentialsOwner, Versioned {
  readonly kubelet: KubeletSettings
  readonly ca: string
  readonly podCidr: string
  readonly socket: string | undefined
}

function nodeTree({ settings, profile, kubelet, ca, nodeIp, podCidr, socket, dataDir, kubernetesVersion }: NodePlan): SupervisorSpec {
  const { name, runtime } = settings
  const { podSubnet = '', serviceSubnet = '', nodeLocalDns, dns, retainsLogs } = profile
  const kubeconfig = kubeconfigIn(dataDir)
  const common = { node: name, nodeIp, runtime, kubeconfig }
  const pem = servingFileIn(dataDir)
  const server = { address: nodeIp, port: settings.kubeletPort, clientCa: ca, certificateFile: pem, keyFile: pem }
  const actors: WorkerSpec[] = [
    worker('kubelet', `kubelet-${name}`, {
      ...common,
      ...dns,
      ...kubelet,
      kubernetesVersion,
      podCidr,
      ...(socket === undefined ? {} : { socket }),
      server,
      retainsLogs,
      directory: join(dataDir, 'kubelet'),
      dataDirectory: profile.dataDirectory,
    }),
  ]
  const host = { podCidr, podSubnet, serviceSubnet, ownsPodNetwork: settings.cniConfDir !== undefined }
  if (settings.hasProxy)
    actors.push(
      worker('proxy', `proxy-${name}`, { ...common, ...(runtime === 'cri' && { host }) }, runtime === 'sim' ? { onDemand: 'dormant' } : {}),
    )
  if (runtime === 'cri' && nodeLocalDns) actors.push(worker('dns', 'dns', { ...nodeLocalDns, domain: dns.clusterDomain, kubeconfig }))
  return supervisor('troupe', [supervisor(`${name}-actors`, actors)], 3)
}

/** No actor runs until `supervisor.start()`. */
export function createNodeActors(
  plan: NodePlan,
  journal: Journal,
  onLog: (record: LogRecord) => void,
): { supervisor: Supervisor; close(): Promise<void> } {
  const seed = randomSeed()
  const onEvent = journal.event.bind(journal)
  const { heapMiBDefault, heapMiBMax } = limits
  const host = createThreadHost({ entryOf, seed, watchdog: {}, heapMiBDefault, heapMiBMax, spares: {}, actorMonitor: { onEvent }, onLog })
  const root = createSupervisor(nodeTree(plan), { host, clock: createSystemClock(), random: createRandom(seed), onEvent })
  return { supervisor: root, close: () => root.stop().then(() => host.close()) }
}
