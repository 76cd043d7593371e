/** Worker entry of the cluster's DNS server. */
import { runActor } from '../src/kernel/thread/entry.js'
import { dnsActor } from '../src/kubernetes/node/dns/actor.js'
import { dnsPorts } from '../src/kubernetes/node/dns/drivers/sockets.js'

void runActor(dnsActor, dnsPorts)
