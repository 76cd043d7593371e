/** Worker entry of the built-in controllers. The config selects which one runs. */

import { runActor } from '../src/kernel/thread/entry.js'
import { controllerActor } from '../src/kubernetes/controllers/actor.js'
import { volumeFolders } from '../src/kubernetes/controllers/drivers/volume-folders.js'

void runActor(controllerActor, {
  crypto: async () => (await import('../src/kubernetes/controllers/drivers/crypto.js')).controllerCrypto,
  volumeFolders,
})
