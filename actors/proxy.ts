/** Worker entry of a node's Service proxy. */
import { runActor } from '../src/kernel/thread/entry.js'
import { proxyActor } from '../src/kubernetes/node/proxy/actor.js'
import { proxyPorts } from '../src/kubernetes/node/proxy/drivers/ports.js'

void runActor(proxyActor, proxyPorts)
