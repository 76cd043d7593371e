/** A scenario for servers that remember a fixed number of requests. */
import type { Names, System } from '../user-actors/types.js'
import { requests } from './lab.js'

/** The replies to c1 are lost for up to a second, while c2 makes many requests. */
export async function retryAfterBurst(system: System, servers: Names): Promise<void> {
  const heal = await system.drop(servers, 'c1')
  const retried = requests(system, 'c1', 'r')
  const burst = requests(system, 'c2', 'n'.repeat(system.random.pick([12, 40, 110])))
  await Promise.all([retried, burst, Promise.race([burst, system.sleep(1_000)]).then(heal)])
}
