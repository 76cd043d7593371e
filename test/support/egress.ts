/** The API server's real outgoing connections. */
import { createAgents } from '../../src/kubernetes/apiserver/drivers/agents.js'
import { createForwarding } from '../../src/kubernetes/apiserver/drivers/forwarding.js'
import { createOutbound } from '../../src/kubernetes/apiserver/drivers/outbound.js'
import { controlPlaneDialer } from '../../src/kubernetes/node/network/drivers/dial.js'

const agents = createAgents(controlPlaneDialer())
export const httpOutbound = createOutbound(agents)
export const httpForwarding = createForwarding(agents)
