/** The worker that activates dormant controllers. */

import { runActor } from '../src/kernel/thread/entry.js'
import { activatorActor } from '../src/kubernetes/controllers/framework/activation/actor.js'

void runActor(activatorActor, {})
