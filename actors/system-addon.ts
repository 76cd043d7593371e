/** The worker of the system add-on. */

import { runActor } from '../src/kernel/thread/entry.js'
import { systemActor } from '../src/kubernetes/addons/system/actor.js'

void runActor(systemActor, {})
