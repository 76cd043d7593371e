/** The worker of the metrics add-on. */

import { runActor } from '../src/kernel/thread/entry.js'
import { metricsActor } from '../src/kubernetes/addons/metrics/actor.js'

void runActor(metricsActor, {})
