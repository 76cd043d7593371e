/** The ingress controller on real sockets. */

import { selfSignedKeyPair } from '../src/base/pki/drivers/self-signed.js'
import { runActor } from '../src/kernel/thread/entry.js'
import { ingressActor } from '../src/kubernetes/addons/ingress/actor.js'
import { HttpIngressServer } from '../src/kubernetes/addons/ingress/drivers/http-server.js'
import { connectNetwork } from '../src/kubernetes/node/network/drivers/client.js'
import { dialHost, workloadDialer } from '../src/kubernetes/node/network/drivers/dial.js'

void runActor(ingressActor, {
  network: connectNetwork,
  server: ({ podRoute }, router, network) =>
    new HttpIngressServer(router, podRoute ? workloadDialer(podRoute) : dialHost, selfSignedKeyPair('ingress.troupe.invalid'), network),
})
