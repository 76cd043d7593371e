/** Lets actors handle the messages that are on their way when a scenario returns, so that an assertion in a handler still runs. */
import { type Clock, sleep } from '../../base/clock.js'
import { codeOf } from '../../base/errors.js'
import type { Incarnation } from '../../kernel/host.js'
import type { Supervisor } from '../../kernel/supervision/supervisor.js'

const roundMs = 5
/** Opening a link and delivering its first message takes up to four turns of the threads involved. */
const quietRounds = 5
/** A system with a fast timer is never quiet. */
const roundsMax = 100

/** Each round waits for a turn of every thread, so a slow machine makes this longer instead of cutting it short. */
export async function drain(supervisor: Supervisor, clock: Clock): Promise<void> {
  let before = ''
  for (let round = 0, quiet = 0; round < roundsMax && quiet < quietRounds; round++) {
    await sleep(clock, roundMs)
    // An assertion may be in the start of an actor that is being restarted.
    await Promise.allSettled(supervisor.names().map((name) => supervisor.incarnation(name)?.ready))
    const now = await pingActors(supervisor)
    quiet = now === before ? quiet + 1 : 0
    before = now
  }
}

/** On threads, the error of a call can arrive before the report of the crash that caused it. The two use different ports. */
export async function awaitCrashReports(supervisor: Supervisor): Promise<void> {
  await pingActors(supervisor)
  await pingActors(supervisor)
}

/** Waits until every running actor has responded or ended. The result changes when one of them handles a message or restarts. */
async function pingActors(supervisor: Supervisor): Promise<string> {
  const incarnations = supervisor.names().flatMap((name) => supervisor.incarnation(name) ?? [])
  return (await Promise.all(incarnations.map(async (one) => `${one.address.incarnation}:${await handledBy(one)}`))).join()
}

async function handledBy(incarnation: Incarnation): Promise<number | undefined> {
  while (incarnation.isReady)
    try {
      return (await incarnation.health()).handled
    } catch (error) {
      if (codeOf(error) !== 'DeadlineExceeded') await incarnation.exit
    }
  return undefined
}
