/** The worker that holds this host's leader election Leases. */
import { electorActor } from '../src/controllers/framework/election/actor.js'
import { runActor } from '../src/kernel/thread/entry.js'

void runActor(electorActor, {})
