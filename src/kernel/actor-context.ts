/** Builds the Context that a behaviour's init receives. context.ts documents its members. */
import { messageOf } from '../base/errors.js'
import { createIds } from '../base/ids.js'
import { createLogger } from '../base/log.js'
import type { ActorParts } from './actor-parts.js'
import type { Context } from './context.js'

export function createContext(parts: ActorParts): Context {
  const { self, actor, platform, steadyClock, directory, problems } = parts
  const { signal } = parts.stopping
  const log = createLogger(self.name, steadyClock.now, (record) => platform.log(record))
  return {
    self,
    clock: parts.clock,
    steadyClock,
    random: platform.random,
    ids: createIds(platform.random.fork(`ids${platform.idSalt ?? ''}`)),
    log,
    metrics: parts.metrics,
    traffic: () => parts.peers.traffic(),
    signal,
    actor: (name) => parts.peers.ref(name),
    running: () => directory.running(),
    monitor: (name, listener) => directory.monitor(name, listener),
    spawn(label, run) {
      run().then(undefined, (error: unknown) => {
        if (!signal.aborted) actor.crash(new Error(`${label}: ${messageOf(error)}`, { cause: error }))
      })
    },
    crash: (error) => actor.crash(error),
    finish: () => platform.finished?.(),
    supervise: (request) => actor.guard(() => platform.supervise?.(request)),
    problem(key, message) {
      if (message === undefined) {
        problems.delete(key)
        return
      }
      if (!problems.has(key)) log.warn(message)
      problems.set(key, message)
    },
    faults: parts.faults.active,
    outside: parts.tracer.outside,
    activity: parts.activity,
    resets: parts.resets,
    manyListeners: (other) => platform.manyListeners?.(other),
  }
}
