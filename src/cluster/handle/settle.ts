/** Waits until the control plane has reacted to what was written. */
import { sleep } from '../../base/clock.js'
import type { Supervisor } from '../../kernel/supervision/supervisor.js'
import { type Connection, untilAborted } from './connection.js'
import type { Keyspace } from './keyspace.js'

/** A cluster that is written to all the time, or has a hung actor, never comes to rest. */
const settleMsMax = 6_000
const roundsMax = 100
const kubeletsMax = 20
const pauseMs = 1

/** Resolves with the store's revision once no actor has handled a message for a whole round, or after `settleMsMax`. */
export async function settle({ clock }: Connection, supervisor: Supervisor, keyspace: Keyspace, signal: AbortSignal): Promise<number> {
  const all = supervisor.names()
  const names = [
    ...all.filter((name) => !/^(store-|kubelet-|proxy-|dns$|logs-addon$)/.test(name)),
    ...all.filter((name) => name.startsWith('kubelet-')).slice(-kubeletsMax),
  ]
  // The request passes through the actor's event loop, so a thread that is busy or waiting for a CPU does not look idle.
  const progressOf = async (name: string) => {
    const incarnation = supervisor.incarnation(name)
    const health = await incarnation?.ready.then(() => incarnation.health()).catch(() => undefined)
    return `${health?.handled}+${health?.mailbox}`
  }
  const overdue = new AbortController()
  const timer = clock.after(settleMsMax, () => overdue.abort())
  try {
    for (let round = 1, before = ''; ; round++) {
      const progress = await untilAborted(Promise.all(names.map(progressOf)), overdue.signal).catch(() => undefined)
      const revision = await keyspace.flush(signal)
      const now = `${revision} ${progress}`
      if (now === before || !progress || round === roundsMax) return revision
      before = now
      await sleep(clock, pauseMs, signal)
    }
  } finally {
    timer.cancel()
  }
}
