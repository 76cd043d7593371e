/** The worker that activates dormant controllers. */
import { activatorActor } from '../src/controllers/framework/activation/actor.js'
import { runActor } from '../src/kernel/thread/entry.js'

void runActor(activatorActor, {})
