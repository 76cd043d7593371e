/** The real ports of a kubelet, as its configuration asks for them. */

import { connectNetwork } from '../../network/drivers/client.js'
import { nodeDialer } from '../../network/drivers/dial.js'
import { createUserspaceForwarder } from '../../network/drivers/userspace.js'
import { createSimulatedForwarder } from '../../network/forwarder.js'
import { networkSocketOf } from '../../network/protocol.js'
import { openRuntime } from '../../runtime/drivers/catalog.js'
import type { KubeletPorts } from '../actor.js'
import { createSimulatedProber, createSimulatedVolumes } from '../simulated.js'
import { readManifests } from './manifests.js'
import { createPodKey } from './pod-keys.js'
import { createProber } from './prober.js'
import { createFileVolumes } from './volumes.js'

export const kubeletPorts: KubeletPorts = {
  runtime: (config, context) => openRuntime(config, context),
  volumes: (config) => (config.runtime === 'sim' ? createSimulatedVolumes() : createFileVolumes()),
  prober({ runtime, socket = '', node }) {
    if (runtime === 'sim') return createSimulatedProber()
    return runtime === 'process' ? createProber() : createProber(nodeDialer(networkSocketOf(socket), node))
  },
  createPodKey,
  readManifests,
  forwarder({ runtime, socket = '' }, { clock }) {
    if (runtime === 'process') return createUserspaceForwarder({ now: () => clock.monotonic() })
    return { ...createSimulatedForwarder(), ...(runtime === 'sim' ? {} : { podNetwork: connectNetwork(networkSocketOf(socket)) }) }
  },
}
