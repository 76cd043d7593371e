/** The ingress controller on real sockets. */
import { ingressActor } from '../src/addons/ingress/actor.js'
import { HttpIngressServer } from '../src/addons/ingress/drivers/http-server.js'
import { runActor } from '../src/kernel/thread/entry.js'
import { connectNetwork } from '../src/node/network/drivers/client.js'
import { dialHost, workloadDialer } from '../src/node/network/drivers/dial.js'
import { selfSignedKeyPair } from '../src/pki/drivers/self-signed.js'

void runActor(ingressActor, {
  network: connectNetwork,
  server: ({ podRoute }, router, network) =>
    new HttpIngressServer(router, podRoute ? workloadDialer(podRoute) : dialHost, selfSignedKeyPair('ingress.troupe.invalid'), network),
})
