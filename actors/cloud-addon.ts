/** The cloud-controller-manager with the local provider. */

import { runActor } from '../src/kernel/thread/entry.js'
import { cloudActor } from '../src/kubernetes/addons/cloud/actor.js'
import { createLocalProvider } from '../src/kubernetes/addons/cloud/drivers/local-provider.js'

void runActor(cloudActor, { provider: createLocalProvider })
