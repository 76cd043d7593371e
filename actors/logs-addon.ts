/** The worker of the logs add-on. */

import { runActor } from '../src/kernel/thread/entry.js'
import { logsActor } from '../src/kubernetes/addons/logs/actor.js'
import { createSink } from '../src/kubernetes/addons/logs/drivers/search-engine.js'
import { openDisk } from '../src/store/drivers/disk.js'

void runActor(logsActor, { openDisk, createSink })
