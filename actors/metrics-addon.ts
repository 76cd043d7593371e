/** The worker of the metrics add-on. */
import { metricsActor } from '../src/addons/metrics/actor.js'
import { runActor } from '../src/kernel/thread/entry.js'

void runActor(metricsActor, {})
