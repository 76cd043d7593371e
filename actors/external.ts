/** The actor that represents an external process. */
import { setSuspended } from '../src/hunt/drivers/signals.js'
import { externalActor } from '../src/hunt/external/actor.js'
import { runActor } from '../src/kernel/thread/entry.js'

void runActor(externalActor, { setSuspended })
