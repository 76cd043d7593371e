/** cluster.cloud. The local cloud's instances are the nodes of the pool. */

import { zoneLabel } from '../../../base/cluster-names.js'
import { CodedError } from '../../../base/errors.js'
import { type CloudInstance, type CloudProtocol, localProviderPrefix } from '../../../kubernetes/addons/cloud/protocol.js'
import type { Started } from '../lifecycle.js'
import { unlessMissing } from './connection.js'
import { writeInstances } from './drivers/cloud-instances.js'
import { isKwok } from './node-pool.js'
import { markUnreachable, type Parts } from './nodes.js'
import type { ClusterCloud } from './types.js'

const actor = 'cloud-addon'

function instancesOf({ pool, settings }: Parts): CloudInstance[] {
  return pool
    .list()
    .filter((node) => !isKwok(node))
    .map(({ name, number, running, zone }) => {
      const { ip, podCidr } = settings.nodes[number - 1] ?? pool.settingsOf(number)
      const labels = { ...settings.components?.kubelet.labels, ...settings.nodeConfigs?.[name]?.labels }
      return {
        name,
        providerID: localProviderPrefix + name,
        state: running ? 'running' : 'stopped',
        type: `troupe.${settings.runtime}`,
        region: 'local',
        zone: zone ?? labels[zoneLabel] ?? `local-${'abc'[(number - 1) % 3]}`,
        address: ip,
        podCidr,
      }
    })
}

/** Keeps the provider's list of instances current, one write at a time. */
function publishInstances({ supervisor, context, environment }: Started, parts: Parts): Promise<void> {
  async function write(): Promise<void> {
    await writeInstances(environment.directory, instancesOf(parts))
    // An actor that misses this reads the list when it starts.
    supervisor
      .incarnation(actor)
      ?.ready.then(() => context.actor<CloudProtocol>(actor).call('instancesChanged', {}))
      .catch(() => {})
  }
  let last = write()
  parts.pool.onChange = () => (last = last.then(write, write))
  return last
}

export async function createCloud(cluster: Started, parts: Parts): Promise<ClusterCloud> {
  const isEnabled = cluster.supervisor.names().includes(actor)
  if (isEnabled) await publishInstances(cluster, parts)
  function requireAddon(): void {
    if (!isEnabled)
      throw new CodedError('AddonDisabled', 'The cloud add-on is off. Start the cluster with --addons cloud, or the addons option')
  }
  return {
    instances() {
      requireAddon()
      return instancesOf(parts)
    },
    deleteInstance: (name, options = {}) =>
      parts.connection.exclusive(`delete instance "${name}"`, options, async (signal) => {
        requireAddon()
        if (isKwok(parts.pool.get(name))) throw new CodedError('NoSuchNode', 'a kwok node has no instance; delete its Node instead')
        await parts.pool.remove(name)
        await markUnreachable(parts, name, signal).catch(unlessMissing)
      }),
  }
}
