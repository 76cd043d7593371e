/** The worker that holds this host's leader election Leases. */

import { runActor } from '../src/kernel/thread/entry.js'
import { electorActor } from '../src/kubernetes/controllers/framework/election/actor.js'

void runActor(electorActor, {})
