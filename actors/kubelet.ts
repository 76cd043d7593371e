/** Worker entry of a node's kubelet. The config selects the container runtime. */
import { runActor } from '../src/kernel/thread/entry.js'
import { kubeletActor } from '../src/kubernetes/node/kubelet/actor.js'
import { kubeletPorts } from '../src/kubernetes/node/kubelet/drivers/ports.js'

void runActor(kubeletActor, kubeletPorts)
