/** The worker of one federation controller. */

import { runActor } from '../src/kernel/thread/entry.js'
import { createHttpTransport } from '../src/kubernetes/client/drivers/http.js'
import { federationActor } from '../src/kubernetes/federation/actor.js'

void runActor(federationActor, { connect: createHttpTransport })
