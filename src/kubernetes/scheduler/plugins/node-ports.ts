/** NodePorts rejects a node on which one of the pod's host ports is in use (plugins/nodeports). */
import { hostPortsOf, isPortTaken } from '../../api/scheduling/host-ports.js'
import type { PluginFactory } from '../framework/plugin.js'
import { skip, success, unschedulable } from '../framework/status.js'

const portsInUse = unschedulable("node(s) didn't have free ports for the requested pod ports")

export const nodePorts: PluginFactory = () => ({
  name: 'NodePorts',
  events: [
    {
      type: 'AssignedPod',
      actions: ['Delete'],
      hint: ({ hostPorts }, event) =>
        event.type === 'AssignedPod' && hostPortsOf(event.old?.spec).some((freed) => isPortTaken(hostPorts, freed)),
    },
    { type: 'Node', actions: ['Add'] },
  ],
  preFilter: (_state, { hostPorts }) => ({ status: hostPorts.length === 0 ? skip : success }),
  filter: (_state, { hostPorts }, node) => (hostPorts.some((wanted) => isPortTaken(node.hostPorts, wanted)) ? portsInUse : success),
})
