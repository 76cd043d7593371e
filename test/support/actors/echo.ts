/** Worker thread entry point for the echo test actor. */
import { runActor } from '../../../src/kernel/thread/entry.js'
import { echoActor } from '../echo.js'

await runActor(echoActor, {})
