/** Adds the enabled add-ons to a cluster. Loaded only when there are add-ons to start, or a data directory that may have had some. */

import { sleep } from '../../../base/clock.js'
import { messageOf } from '../../../base/errors.js'
import { minorOf } from '../../../base/kubernetes-version.js'
import type { SupervisorSpec, WorkerSpec } from '../../../kernel/supervision/child-spec.js'
import { addonCatalog } from '../../../kubernetes/addons/catalog.js'
import { type AddonDefinition, actorOf, type ClusterFacts, type SystemConfig } from '../../../kubernetes/addons/framework/definition.js'
import { syncInstallation } from '../../../kubernetes/addons/framework/installation.js'
import { selectAddons } from '../../../kubernetes/addons/framework/selection.js'
import { createBackoff } from '../../../kubernetes/client/backoff.js'
import { barrier } from '../../../kubernetes/client/barrier.js'
import { createClient } from '../../../kubernetes/client/client.js'
import type { Transport } from '../../../kubernetes/client/transport.js'
import type { ClusterOptions, ClusterSettings } from '../../config/options.js'
import { forwardActorLogs, type LogsHost } from '../handle/collected-logs.js'
import { electionOf } from './leader-election.js'
import { mapWorkers, workersOf } from './placement.js'
import { hasScrapeTargets, podRangesOf, podRouteOf, storeEndpointsOf } from './pod-network.js'
import type { ClusterEnvironment } from './topology.js'
import { extendConfig, supervisor, worker } from './workers.js'

const firstPodsMsMax = 10_000

function factsOf(settings: ClusterSettings, environment: ClusterEnvironment): ClusterFacts {
  return {
    hasTraffic: settings.runtime !== 'sim',
    spansHosts: settings.advertiseAddress !== undefined,
    podRoute: podRouteOf(settings, environment),
    electionOf: (lease) => electionOf(settings, lease),
    system: systemOf(settings, environment),
  }
}

function systemOf(settings: ClusterSettings, environment: ClusterEnvironment): SystemConfig {
  const { nameServer } = environment
  const { components, nodeConfigs = {}, serviceCidr } = settings
  const { allocate, clusterCidr } = podRangesOf(settings)
  const hasKubelets = components?.hasKubelets !== false
  return {
    controlPlaneNodes: Object.keys(nodeConfigs).filter(
      (name) => 'node-role.kubernetes.io/control-plane' in (nodeConfigs[name]?.labels ?? {}),
    ),
    firstNode: hasKubelets ? settings.nodes[0]?.name : undefined,
    dnsIp: hasKubelets ? (nameServer?.endpoint ?? nameServer?.ip) : undefined,
    hasProxies: hasKubelets && components?.hasProxies !== false,
    replicaIps: Object.fromEntries(
      (hasScrapeTargets(settings, environment) ? storeEndpointsOf(settings) : []).map((ip, i) => [`store-${i + 2}`, ip]),
    ),
    serviceCidr,
    podCidr: allocate ? clusterCidr : undefined,
    isPassive: Boolean(settings.externalEtcd) && (!hasKubelets || settings.nodes.length === 0),
  }
}

/** The tree with a supervisor for the add-ons, whose triggers go to the activator and whose APIs go to the API servers. */
export function withAddons(
  tree: SupervisorSpec,
  settings: ClusterSettings,
  environment: ClusterEnvironment,
  clusterOptions: ClusterOptions,
): SupervisorSpec {
  const selected = selectAddons(addonCatalog, clusterOptions)
  if (selected.length === 0) return tree
  const shared = factsOf(settings, environment)
  const actors = selected.map(({ definition, options }): WorkerSpec => {
    const name = actorOf(definition.name)
    const config = definition.config({ ...shared, options, directory: `${environment.directory}/addons/${definition.name}` })
    return worker(name, name, config, { onDemand: 'dormant' })
  })
  const triggers = Object.fromEntries(selected.map(({ definition }) => [actorOf(definition.name), definition.triggers]))
  const addonApis = selected.flatMap(({ definition: { name, apis = [] } }) =>
    apis.flatMap(({ since, ...api }) =>
      since && minorOf(since) > minorOf(settings.kubernetesVersion) ? [] : { ...api, actor: actorOf(name) },
    ),
  )
  const adjusted = ([actor, own]: [string, AddonDefinition['triggers']]) =>
    [actor, selected.reduce((all, { definition }) => definition.adjustTriggers?.(actor, all) ?? all, own)] as const
  // A cluster without controllers has no activator of its own.
  if (!workersOf(tree).some(({ start }) => start.entry === 'activator')) actors.push(worker('activator', 'activator', { triggers: {} }))
  return mapWorkers({ ...tree, children: [...tree.children, supervisor('addons', actors)] }, (spec) => {
    const withApis = extendConfig(spec, 'apiserver', () => ({ addonApis }))
    return extendConfig(withApis, 'activator', (config) => ({
      triggers: Object.fromEntries(Object.entries({ ...config.triggers, ...triggers }).map(adjusted)),
    }))
  })
}

/**
 * Creates the objects of the enabled add-ons and removes those of the others. A failure is retried in the background: an admission
 * webhook whose pod has not started yet must not stop the cluster from starting.
 */
export async function installAddons(
  host: LogsHost & { readonly transport: Transport },
  settings: ClusterSettings,
  environment: ClusterEnvironment,
  options: ClusterOptions,
  signal: AbortSignal,
): Promise<void> {
  const { context, transport } = host
  const client = createClient({ transport, clock: context.clock, userAgent: 'troupe' })
  const enabled = selectAddons(addonCatalog, options).map(({ definition }) => definition.name)
  const backoff = createBackoff(context.random, { firstMs: 500, maxMs: 30_000 })
  const attempt = (): Promise<string[] | undefined> =>
    syncInstallation(client, addonCatalog, enabled, factsOf(settings, environment)).catch((error: unknown) => {
      if (signal.aborted) return undefined
      context.log.warn('Cannot update the objects of add-ons; retrying', { error: messageOf(error) })
      sleep(context.clock, backoff.next(), signal).then(attempt, () => {})
      return undefined
    })
  const added = await attempt()
  // A new cluster's start waits for the controllers later. An existing cluster's does not, so wait here for the system pods.
  if (added?.includes('system') && environment.store?.founding === false)
    await barrier({ ...host, clock: context.clock }, { kinds: ['cache', 'work'], patienceMs: firstPodsMsMax, signal })
  if (enabled.includes('logs')) void forwardActorLogs(host, signal)
}
