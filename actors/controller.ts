/** Worker entry of the built-in controllers. The config selects which one runs. */
import { controllerActor } from '../src/controllers/actor.js'
import { volumeFolders } from '../src/controllers/drivers/volume-folders.js'
import { runActor } from '../src/kernel/thread/entry.js'

void runActor(controllerActor, {
  crypto: async () => (await import('../src/controllers/drivers/crypto.js')).controllerCrypto,
  volumeFolders,
})
