/** The worker of one federation controller. */
import { createHttpTransport } from '../src/client/drivers/http.js'
import { federationActor } from '../src/federation/actor.js'
import { runActor } from '../src/kernel/thread/entry.js'

void runActor(federationActor, { connect: createHttpTransport })
