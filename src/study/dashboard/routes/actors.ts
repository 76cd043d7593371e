/** The back end of the Actors view. None of it uses the API server. */

import { CodedError } from '../../../base/errors.js'
import type { JournalEntry } from '../../../cluster/threads/handle/journal.js'
import { parseFault } from '../../../faults/plan/parse-fault.js'
import type { FaultInput } from '../../../faults/plan/plan-input.js'
import { semanticallyEqual } from '../../../kubernetes/api/meta/equality.js'
import { type ActorLogLine, type ActorsApi, actorsIn } from '../protocol/actors.js'
import { ActorSampler } from './actor-sampler.js'
import { type Backend, poll, type Routes } from './route.js'

const logLinesMax = 300
const crashMessagesMax = 20

export function actorRoutes(backend: Backend): Routes<ActorsApi> {
  const { cluster, parts, clock } = backend
  const sampler = new ActorSampler(backend)
  const find = (name: string) => {
    const actor = actorsIn(parts.supervisor.tree()).find((one) => one.name === name)
    if (!actor) throw new CodedError('NoSuchActor', `No actor is named "${name}"`)
    return actor
  }
  // A fault wakes every dormant actor that it names.
  const othersAwake = (name: string) =>
    actorsIn(parts.supervisor.tree()).flatMap((one) => (one.dormant || one.name === name ? [] : one.name))
  const injectOnce = async (fault: FaultInput) => {
    const withDefaults = parseFault(fault)
    if (!cluster.chaos.active().faults.some((active) => semanticallyEqual(active.fault, withDefaults))) await cluster.chaos.inject(fault)
  }
  return {
    calls: {
      async act({ name, action, peer }) {
        const { state } = find(name)
        if (action === 'restart') await cluster.restart(name)
        else if (action === 'partition') await injectOnce({ type: action, a: [name], b: peer ? [peer] : othersAwake(name) })
        else if (action === 'pause') await injectOnce({ type: action, actors: [name] })
        else if (action === 'hang') await cluster.chaos.inject({ type: action, actors: [name] })
        else if (action !== 'kill') throw new CodedError('BadRequest', `Unknown action "${action}"`)
        else if (!(await cluster.kill(name))) throw new CodedError('NotRunning', `Cannot kill ${name}: its state is ${state}`)
      },
      samples: async ({ name }) => sampler.history(name),
      async logs({ name }) {
        const lines: ActorLogLine[] = []
        for await (const entry of cluster.journal({ actor: find(name).name, tail: logLinesMax })) lines.push(logLine(entry))
        return lines
      },
      async lastCrash({ name }) {
        const { lastExit } = find(name)
        if (!lastExit || lastExit.type === 'shutdown') return null
        const { type, message, stack, trace = [] } = lastExit
        return { type, message, stack, trace: trace.slice(-crashMessagesMax) }
      },
    },
    streams: { tree: (_, signal) => poll(clock, sampler.periodMs / 2, signal, () => sampler.tree()) },
  }
}

function logLine({ at, level, message, fields = {} }: JournalEntry): ActorLogLine {
  const json = (value: unknown) => JSON.stringify(value, (_, part) => (typeof part === 'bigint' ? String(part) : part))
  return { at, level, message: [message, ...Object.entries(fields).map(([key, value]) => `${key}=${json(value)}`)].join(' ') }
}
