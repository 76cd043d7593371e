/** The cloud-controller-manager with the local provider. */
import { cloudActor } from '../src/addons/cloud/actor.js'
import { createLocalProvider } from '../src/addons/cloud/drivers/local-provider.js'
import { runActor } from '../src/kernel/thread/entry.js'

void runActor(cloudActor, { provider: createLocalProvider })
