/** A control-plane host's routes to pods on other hosts. */
import { runActor } from '../src/kernel/thread/entry.js'
import { writeHostRoutes } from '../src/kubernetes/node/network/drivers/host-routes.js'
import { routesActor } from '../src/kubernetes/node/routes/actor.js'

void runActor(routesActor, { writeRoutes: writeHostRoutes })
