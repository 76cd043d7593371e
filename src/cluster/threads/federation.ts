/** Makes a cluster a federation hub. The federation's own code is loaded on first use. */
import { CodedError } from '../../base/errors.js'
import { controllerCatalog } from '../../kubernetes/controllers/catalog.js'
import type { Federation } from '../../kubernetes/federation/protocol.js'
import { type ClusterOptions, federationOptions } from '../config/cluster-options.js'
import type { ManifestSource } from '../config/manifest-source.js'
import { withDefaults } from '../config/option-table.js'
import type { Started } from './lifecycle.js'
import { electionOf } from './topology/leader-election.js'
import { withPlacement } from './topology/placement.js'
import { supervisor, worker } from './topology/workers.js'

const thresholdOf = ({ federation }: ClusterOptions): number =>
  withDefaults(federationOptions, typeof federation === 'object' ? federation : {}).failureThresholdMs

/** The options that `federation` implies. Throws 'InvalidOption'. */
export function withHubOptions(options: ClusterOptions): ClusterOptions {
  if (!options.federation) return options
  const refuse = (option: string, reason: string): never => {
    throw new CodedError('InvalidOption', `Cannot start a federation hub: ${reason}`, { details: { option } })
  }
  if (options.nodes) refuse('nodes', 'it runs no pods, so nodes must be 0 or omitted')
  if (!(thresholdOf(options) >= 1000)) refuse('federation.failureThresholdMs', 'the failure threshold must be at least 1s')
  const unused = controllerCatalog.filter(({ runsOnHub }) => !runsOnHub).map(({ name }) => name)
  return { ...options, nodes: 0, disable: [...(options.disable ?? []), 'scheduler', 'kubelet', 'dns', ...unused] }
}

/** Installs the federation API and then starts its actors. */
export async function startHub(cluster: Started, apply: (objects: ManifestSource) => Promise<unknown>): Promise<void> {
  const { settings, options } = cluster
  await apply((await import('../../kubernetes/federation/definitions.js')).hubObjects)
  const config = { failureThresholdMs: thresholdOf(options), ...electionOf(settings, 'troupe-federation') }
  const actors = (['cluster', 'binding', 'execution'] as const).map((controller) =>
    worker('federation', `federation-${controller}`, { controller, ...config }),
  )
  await cluster.supervisor.startChild(
    'control-plane',
    withPlacement(supervisor('federation', actors), settings, { processes: options.processes ?? [] }),
  )
}

export function clusterFederation(kubeconfig: string): Federation {
  const load = async (): Promise<Federation> => (await import('../../kubernetes/federation/drivers/members.js')).federationOf(kubeconfig)
  return {
    join: async (name, options) => (await load()).join(name, options),
    unjoin: async (name, options) => (await load()).unjoin(name, options),
    members: async (options) => (await load()).members(options),
  }
}
