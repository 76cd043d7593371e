/** The worker of the system add-on. */
import { systemActor } from '../src/addons/system/actor.js'
import { runActor } from '../src/kernel/thread/entry.js'

void runActor(systemActor, {})
