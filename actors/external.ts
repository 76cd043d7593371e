/** The actor that represents an external process. */
import { setSuspended } from '../src/finders/hunt/drivers/signals.js'
import { externalActor } from '../src/finders/hunt/relay/actor.js'
import { runActor } from '../src/kernel/thread/entry.js'

void runActor(externalActor, { setSuspended })
