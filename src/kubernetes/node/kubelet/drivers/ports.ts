/** The kubelet's real dependencies, selected by its configuration. */

import { networkSocketOf } from '../../../../base/network-socket.js'
import { nodeTransport } from '../../../client/drivers/node-kubeconfig.js'
import { connectNetwork } from '../../network/drivers/client.js'
import { loopbackDialer, nodeDialer } from '../../network/drivers/dial.js'
import { createUserspaceForwarder } from '../../network/drivers/userspace.js'
import { createSimulatedForwarder } from '../../network/forwarder.js'
import { openRuntime } from '../../runtime/drivers/catalog.js'
import type { KubeletPorts } from '../actor.js'
import { runsContainers } from '../config.js'
import { createSimulatedProber, createSimulatedVolumes } from '../simulated.js'
import { createCsiHost } from './csi-host.js'
import { createDataVolumes } from './data-volumes.js'
import { createDevicePluginHost } from './device-plugin-host.js'
import { readManifests } from './manifests.js'
import { withPortMap } from './mapped-runtime.js'
import { withMounts } from './mounted-volumes.js'
import { createPodKey } from './pod-keys.js'
import { createProber } from './prober.js'
import { createFileVolumes } from './volumes.js'

export const kubeletPorts: KubeletPorts = {
  async runtime(config, context) {
    const runtime = await openRuntime(config, context)
    if (config.standIns) return (await import('../../runtime/drivers/stand-ins.js')).withStandIns(runtime, config.standIns)
    return config.portMap ? withPortMap(runtime, config.portMap) : runtime
  },
  volumes(config) {
    if (config.runtime === 'sim') return createSimulatedVolumes()
    const files = { ...createFileVolumes(), data: createDataVolumes(config) }
    return config.runtime === 'cri' ? withMounts(files) : files
  },
  prober({ runtime, socket = '', node, portMap, kubernetesVersion }) {
    if (runtime === 'sim') return createSimulatedProber()
    return createProber(runtime === 'oci' ? nodeDialer(networkSocketOf(socket), node) : loopbackDialer(portMap), kubernetesVersion)
  },
  transport: nodeTransport,
  csi: (config) => (runsContainers(config) ? createCsiHost(config.directory) : undefined),
  devicePlugins: ({ directory }, context) => createDevicePluginHost(directory, context),
  createPodKey,
  readManifests,
  listen: async (...parameters) => (await import('./listen.js')).listen(...parameters),
  forwarder({ runtime, socket = '', portMap }, { clock }) {
    if (runtime === 'process') return createUserspaceForwarder({ now: () => clock.monotonic(), portMap })
    return { ...createSimulatedForwarder(), ...(runtime === 'oci' ? { podNetwork: connectNetwork(networkSocketOf(socket)) } : {}) }
  },
}
