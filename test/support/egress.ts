/** The API server's real outgoing connections. */
import { createAgents } from '../../src/apiserver/drivers/agents.js'
import { createForwarding } from '../../src/apiserver/drivers/forwarding.js'
import { createOutbound } from '../../src/apiserver/drivers/outbound.js'
import { controlPlaneDialer } from '../../src/node/network/drivers/dial.js'

const agents = createAgents(controlPlaneDialer())
export const httpOutbound = createOutbound(agents)
export const httpForwarding = createForwarding(agents)
