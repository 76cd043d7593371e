/** Runs a test of the `cluster` handle on threads, and in the simulator. */
import { simulateCluster } from '../../src/library/sim.js'
import { startCluster } from './cluster.js'

/** An object that stands for whatever `current` returns at the time. */
const following = (current) => new Proxy({}, { get: (_, member) => current()[member] })

/**
 * `cluster` and its groups of methods follow the test that is running. On threads, all tests share a cluster, which is reset before each.
 * `onThreads` is for a test that needs sockets or files.
 */
export async function inBothModes(t, options) {
  const real = await startCluster(t, options)
  let current = real
  const onThreads = (name, body) =>
    t.test(name, { timeout: 120_000 }, async (t) => {
      current = real
      await real.reset()
      await body(t)
    })
  function test(name, body) {
    onThreads(`on threads: ${name}`, body)
    t.test(`in the simulator: ${name}`, { timeout: 120_000 }, async (t) => {
      await simulateCluster(options, (simulated) => {
        current = simulated
        return body(t)
      })
    })
  }
  return {
    test,
    onThreads,
    cluster: following(() => current),
    client: following(() => current.client),
    pods: following(() => current.pods),
  }
}
