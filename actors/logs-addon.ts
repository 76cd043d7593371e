/** The worker of the logs add-on. */
import { logsActor } from '../src/addons/logs/actor.js'
import { createSink } from '../src/addons/logs/drivers/search-engine.js'
import { runActor } from '../src/kernel/thread/entry.js'
import { openDisk } from '../src/store/drivers/disk.js'

void runActor(logsActor, { openDisk, createSink })
