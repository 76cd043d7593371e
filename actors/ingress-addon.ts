/** The ingress controller on real sockets. */
import { ingressActor } from '../src/addons/ingress/actor.js'
import { HttpIngressServer } from '../src/addons/ingress/drivers/http-server.js'
import { selfSignedKeyPair } from '../src/cluster/drivers/self-signed.js'
import { runActor } from '../src/kernel/thread/entry.js'
import { controlPlaneDialer, dialHost } from '../src/node/network/drivers/dial.js'

void runActor(ingressActor, {
  server: ({ podRoute }, router) =>
    new HttpIngressServer(router, podRoute ? controlPlaneDialer(podRoute) : dialHost, selfSignedKeyPair('ingress.troupe.invalid')),
})
