/**
 * A small actor around the real Raft core (src/raft). Its outgoing messages wait at a gate until the lesson delivers or drops them, so that
 * a scenario can be scripted message by message. Its storage survives a crash.
 */
import { codeOf } from '../base/errors.js'
import type { RaftEntry, RaftObservation } from '../chaos/invariants/raft.js'
import type { Context } from '../kernel/context.js'
import type { Protocol } from '../kernel/protocol.js'
import { createMemoryStorage, type MemoryStorage } from '../raft/memory-storage.js'
import type { RaftNode } from '../raft/node.js'
import { confState, type Entry, type Message } from '../raft/types.js'
import type { Components } from '../sim/mutants/load.js'
import { actorOf } from './actors.js'

/** Selects the queued messages of one type for one member. */
interface AtGate {
  readonly message: Message['type']
  readonly to: number
}

export interface MemberProtocol extends Protocol {
  calls: {
    campaign: { params: Record<string, never>; result: Record<string, never> }
    /** Sends the selected messages. Resolves with their number once the receiver has handled them. */
    deliver: { params: AtGate; result: { readonly messages: number } }
    drop: { params: { readonly message?: Message['type'] }; result: Record<string, never> }
    /** Loses all volatile state, and ignores messages until `start`. */
    crash: { params: Record<string, never>; result: Record<string, never> }
    start: { params: Record<string, never>; result: Record<string, never> }
    look: { params: Record<string, never>; result: RaftObservation }
    /** A Raft message from another member. */
    raft: { params: Message; result: Record<string, never> }
  }
  casts: Record<never, never>
  streams: Record<never, never>
}

export const nameOf = (id: number): string => `s${id}`

const voters = [1, 2, 3, 4, 5]
/** Every member starts with one committed entry from term 1. */
const firstEntry: Entry = { index: 1, term: 1, type: 'normal', data: new Uint8Array() }

export function memberOf(id: number, { createRaftNode }: Components) {
  const disk = createMemoryStorage({
    hardState: { term: 1, vote: 0, commit: 1 },
    members: confState(voters),
    entries: [firstEntry],
  })
  return actorOf<MemberProtocol>((context: Context) => {
    const begin = (): RaftNode =>
      createRaftNode({ id, preVote: false, checkQuorum: false, messageBytesMax: 0 }, disk, context.random.fork('raft'))
    let node: RaftNode | undefined = begin()
    let gate: Message[] = []
    let incarnation = 1
    const settle = (): void => {
      while (node?.hasReady()) {
        const ready = node.ready()
        disk.append(ready.entries)
        if (ready.hardState) disk.setHardState(ready.hardState)
        gate.push(...ready.messages, ...ready.messagesAfterPersist)
        node.advance(ready)
      }
    }
    const act = (run: (running: RaftNode) => void): Record<string, never> => {
      if (node) run(node)
      settle()
      return {}
    }
    return {
      calls: {
        campaign: () => act((running) => running.campaign()),
        raft: (message) => act((running) => running.step(message)),
        async deliver({ message, to }) {
          const isSelected = (one: Message) => one.type === message && one.to === to
          const passing = gate.filter(isSelected)
          gate = gate.filter((one) => !isSelected(one))
          for (const one of passing) {
            const sent = context.actor<MemberProtocol>(nameOf(to)).call('raft', one)
            await sent.catch((error) => {
              if (codeOf(error) === undefined) throw error
            })
          }
          return { messages: passing.length }
        },
        drop({ message }) {
          gate = message === undefined ? [] : gate.filter((one) => one.type !== message)
          return {}
        },
        crash() {
          node = undefined
          gate = []
          return {}
        },
        start() {
          node = begin()
          incarnation++
          return act(() => {})
        },
        look: () => observationOf(id, { node, disk, incarnation, timeMs: context.clock.monotonic() }),
      },
      inspect: () => {
        const { role, term, commit, entries } = observationOf(id, { node, disk, incarnation, timeMs: context.clock.monotonic() })
        return {
          alive: node !== undefined,
          role,
          term,
          commit,
          terms: entries?.map((entry) => entry.term),
          gate: gate.map(describeMessage),
        }
      },
    }
  })
}

function describeMessage({ type, to }: Message): string {
  return `${type} to ${nameOf(to)}`
}

interface Held {
  readonly node: RaftNode | undefined
  readonly disk: MemoryStorage
  readonly incarnation: number
  readonly timeMs: number
}

/** Builds an observation for the Raft monitor. A crashed member shows its stored state. */
function observationOf(id: number, { node, disk, incarnation, timeMs }: Held): RaftObservation {
  const stored = disk.entries(disk.firstIndex(), disk.lastIndex() + 1, Number.POSITIVE_INFINITY)
  const entries: RaftEntry[] = stored.map(({ index, term, data }) => ({ index, term, hash: `${term}/${data.byteLength}` }))
  const { hardState } = disk.initialState()
  const { role = 'follower', term = hardState.term, commit = hardState.commit } = node?.status() ?? {}
  return {
    timeMs,
    id,
    incarnation,
    role,
    term,
    commit,
    applied: commit,
    firstIndex: disk.firstIndex(),
    lastIndex: disk.lastIndex(),
    entries,
    previousTerm: 0,
  }
}
