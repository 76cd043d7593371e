/**
 * The interpreter for scripts/*.md. A script is Markdown in which each line indented by four spaces is a command. Text after "=>" is the
 * command's expected output. The first line is the title, which also seeds the run. A line "Guards against: a, b" names the mutants
 * (src/cluster/sim/mutants/raft.ts) that must make the script fail. cluster.ts checks Raft's safety properties after every command.
 *
 *   cluster 1 2 3 [learners 4] [preVote=off ...]   The first command: the members and their Raft options
 *   member 4 [empty]                               Start a node outside the cluster, with the initial configuration or none
 *   disk 1 terms=1,1,2 [term=2 vote=1 commit=1 voters=1,2 outgoing=3 change=2:remove:1]    Restart member 1 with this disk
 *   tick 1 [x5] · tick all · run x40               Advance time. `run` also delivers all messages after each tick
 *   timeout 1 7                                    Set the current election timeout of member 1 to 7 ticks
 *   campaign 1 · forget 1                          Start an election; forget the leader
 *   transfer 1 3 · lost 2 1                        Ask 1 to transfer leadership to 3; report to 2 that 1 has died
 *   propose 1 word · read 1 name · change 1 addVoter:4 remove:2 [jointExplicit]    The output is "dropped" if the request is dropped
 *   ready 1 · persist 1 · apply 1 · settle 1       Take a Ready; write it; apply it; do all pending work
 *   deliver|drop [type] [1>2|1>|>2] [x1]           Deliver or drop the matching queued messages, or the first x of them
 *   copy append 1>2 as old · inject old            Save a copy of the first matching message; queue the copy
 *   next 1 3 1                                     Make leader 1 probe follower 3 from index 1, with a match index of 0
 *   stabilize [1 2] · crash 1 · start 1 · compact 1 [keep] · cut 1>2 · isolate 1 · heal · unreachable 1 2
 *   expect 1 role=leader term=2 leader=1 vote=1 commit=3 applied=3 last=3 first=1 log=1,1,2 data=a,b voters=1,2 outgoing= learners=
 *            progress2=replicate/3/4               The state, match and next of follower 2
 *   expect reads name=3|none · expect network append 1>2 x1 · expect leaders 1|one|none
 */

import { RaftGroup } from '../../../src/cluster/sim/scenarios/raft/group.js'
import type { RaftOptions } from '../../../src/store/raft/config.js'
import { type ConfigChange, encodeConfigChange } from '../../../src/store/raft/membership.js'
import { createMemoryStorage } from '../../../src/store/raft/memory-storage.js'
import { createRaftNode } from '../../../src/store/raft/node.js'
import { type ConfState, confState, type Entry, type Message, type NodeId } from '../../../src/store/raft/types.js'
import { rethrowCrash } from './crashes.js'

export interface Script {
  readonly title: string
  readonly mutants: readonly string[]
  readonly commands: readonly { readonly line: number; readonly text: string }[]
}

export function parseScript(source: string): Script {
  const lines = source.split('\n')
  const guards = lines.find((line) => line.startsWith('Guards against:'))
  return {
    title: (lines[0] ?? '').replace(/^# /, ''),
    mutants:
      guards
        ?.slice('Guards against:'.length)
        .split(',')
        .map((name) => name.trim().replace(/^`|`$/g, '')) ?? [],
    commands: lines.flatMap((text, at) => (/^ {4}\S/.test(text) ? [{ line: at + 1, text: text.trim() }] : [])),
  }
}

/** Runs a script. Returns the reason for its failure, or undefined if it passed. */
export function runScript(script: Script, createNode = createRaftNode): string | undefined {
  const interpreter = new Interpreter(script.title, createNode)
  for (const { line, text } of script.commands) {
    const [command = '', expected = ''] = text.split(/\s*=>\s*/)
    try {
      const outcome = interpreter.run(command)
      if (outcome !== expected) return `line ${line}: ${command}\n  expected: ${expected}\n  outcome:  ${outcome}`
    } catch (error) {
      rethrowCrash(error)
      return `line ${line}: ${text}\n  ${error instanceof Error ? error.message : String(error)}`
    }
  }
  return undefined
}

const text = (data: string): Uint8Array => new TextEncoder().encode(data)
const numbers = (list = ''): number[] => (list === '' ? [] : list.split(',').map(Number))

/** Collects the words of the form `name=value`. */
function options(words: readonly string[]): Map<string, string> {
  return new Map(
    words.filter((word) => word.includes('=')).map((word) => [word.slice(0, word.indexOf('=')), word.slice(word.indexOf('=') + 1)]),
  )
}

class Interpreter {
  readonly #seed: string
  readonly #createNode: typeof createRaftNode
  readonly #savedMessages = new Map<string, Message>()
  #cluster: RaftGroup | undefined
  /** The cluster's initial configuration. */
  #initialMembers = confState([])

  constructor(seed: string, createNode: typeof createRaftNode) {
    this.#seed = seed
    this.#createNode = createNode
  }

  get #running(): RaftGroup {
    if (!this.#cluster) throw new Error('a script must begin with "cluster"')
    return this.#cluster
  }

  /** Runs one command and returns its output, which is usually empty. */
  run(line: string): string {
    const [command = '', ...words] = line.split(/\s+/)
    if (command === 'cluster') return this.#open(words)
    if (command === 'expect') return this.#expect(words)
    return this.#timeCommand(command, words) ?? this.#clientCommand(command, words) ?? this.#otherCommand(command, words)
  }

  #open(words: readonly string[]): string {
    const learnersAt = words.indexOf('learners')
    const id = (word: string): boolean => /^\d+$/.test(word)
    const voters = (learnersAt < 0 ? words : words.slice(0, learnersAt)).filter(id).map(Number)
    const learners = (learnersAt < 0 ? [] : words.slice(learnersAt)).filter(id).map(Number)
    const values = { on: true, off: false } as Record<string, boolean>
    const given = [...options(words)].map(([name, value]) => [name, values[value] ?? Number(value)])
    const settings = { ...(Object.fromEntries(given) as Partial<RaftOptions>), createNode: this.#createNode }
    this.#initialMembers = confState(voters, learners)
    this.#cluster = new RaftGroup(this.#seed, [...voters, ...learners], settings, this.#initialMembers)
    return ''
  }

  /** Commands for time and elections. Returns undefined for any other command. */
  #timeCommand(command: string, words: readonly string[]): string | undefined {
    const cluster = this.#running
    const id = Number(words[0])
    const times = Number(words.find((word) => /^x\d+$/.test(word))?.slice(1) ?? 1)
    const ids = words[0] === 'all' || command === 'run' ? [...cluster.members.keys()] : [id]
    switch (command) {
      case 'tick':
      case 'run':
        for (let tick = 0; tick < times; tick++) {
          for (const one of ids) cluster.act(one, (node) => node.tick())
          if (command === 'run') cluster.stabilize()
        }
        return ''
      case 'timeout':
        cluster.node(id).inspect().electionTimeout = Number(words[1])
        return ''
      case 'campaign':
        cluster.act(id, (node) => node.campaign())
        return ''
      case 'transfer':
        cluster.act(id, (node) => node.transferLeadership(Number(words[1])))
        return ''
      case 'lost':
        cluster.act(id, (node) => node.leaderLost(Number(words[1])))
        return ''
      case 'forget':
        cluster.act(id, (node) => node.forgetLeader())
        return ''
      default:
        return undefined
    }
  }

  /** Client requests. Returns undefined for any other command. */
  #clientCommand(command: string, words: readonly string[]): string | undefined {
    const cluster = this.#running
    const id = Number(words[0])
    let outcome = ''
    const note = (result: string): void => {
      outcome = result === 'ok' ? '' : result
    }
    switch (command) {
      case 'propose':
        cluster.act(id, (node) => note(node.propose(text(words[1] ?? ''))))
        return outcome
      case 'read':
        note(cluster.read(id, words[1] ?? ''))
        return outcome
      case 'change': {
        const changes = words.filter((word) => word.includes(':')).map(parseChange)
        const transition = words.find((word): word is 'jointExplicit' | 'jointImplicit' => word.startsWith('joint')) ?? 'auto'
        cluster.act(id, (node) => note(node.proposeConfigChange({ transition, changes })))
        return outcome
      }
      default:
        return undefined
    }
  }

  /** Commands for disks, the network and faults. */
  #otherCommand(command: string, words: readonly string[]): string {
    const cluster = this.#running
    const id = Number(words[0])
    const all = [...cluster.members.keys()]
    switch (command) {
      case 'member':
        cluster.add(id, words[1] === 'empty' ? confState([]) : this.#initialMembers)
        break
      case 'disk':
        this.#disk(id, options(words))
        break
      case 'ready':
        cluster.take(id)
        break
      case 'persist':
        cluster.persist(id)
        break
      case 'apply':
        cluster.apply(id)
        break
      case 'settle':
        cluster.settle(id)
        break
      case 'stabilize':
        cluster.stabilize(words.length === 0 ? all : words.map(Number))
        break
      case 'crash':
        cluster.crash(id)
        break
      case 'start':
        cluster.start(id)
        break
      case 'compact':
        cluster.compact(id, Number(words[1] ?? 0))
        break
      case 'cut':
        for (const pair of words) cluster.cut.add(pair)
        break
      case 'isolate':
        for (const other of all) if (other !== id) cluster.cut.add(`${id}>${other}`).add(`${other}>${id}`)
        break
      case 'heal':
        cluster.cut.clear()
        break
      case 'next': {
        const progress = cluster.node(id).inspect().progress.get(Number(words[1]))
        if (!progress) throw new Error('only a leader has followers')
        Object.assign(progress, { match: 0, next: Number(words[2]), state: 'probe', paused: false })
        progress.inflights.reset()
        break
      }
      case 'unreachable':
        cluster.act(id, (node) => node.reportUnreachable(Number(words[1])))
        break
      case 'deliver':
      case 'drop':
        this.#deliver(words, command === 'drop')
        break
      case 'copy': {
        const [message] = this.#matching(words.slice(0, words.indexOf('as')))
        if (!message) throw new Error('there is no such message')
        this.#savedMessages.set(words.at(-1) ?? '', message)
        break
      }
      case 'inject': {
        const message = this.#savedMessages.get(words[0] ?? '')
        if (!message) throw new Error('no message was saved under this name')
        cluster.network.push(message)
        break
      }
      default:
        throw new Error(`unknown command "${command}"`)
    }
    return ''
  }

  /** An entry's data is derived from its term and index, so that the logs of different members satisfy Log Matching. */
  #disk(id: NodeId, given: ReadonlyMap<string, string>): void {
    const terms = numbers(given.get('terms'))
    const [changeAt, ...change] = (given.get('change') ?? '').split(':')
    const entries = terms.map((term, at): Entry => {
      if (at + 1 === Number(changeAt))
        return {
          index: at + 1,
          term,
          type: 'config',
          data: encodeConfigChange({ transition: 'auto', changes: [parseChange(change.join(':'))] }),
        }
      return { index: at + 1, term, type: 'normal', data: text(`${term}.${at + 1}`) }
    })
    const before = this.#running.member(id).machine.members
    const voters = given.get('voters')
    const members: ConfState =
      voters === undefined
        ? before
        : { ...confState(numbers(voters), numbers(given.get('learners'))), votersOutgoing: numbers(given.get('outgoing')) }
    const hardState = {
      term: Number(given.get('term') ?? terms.at(-1) ?? 0),
      vote: Number(given.get('vote') ?? 0),
      commit: Number(given.get('commit') ?? 0),
    }
    this.#running.replaceDisk(id, createMemoryStorage({ members, entries, hardState }))
  }

  /** Returns the queued messages that match a type, a sender and a receiver. Each filter is optional. */
  #matching(words: readonly string[]): Message[] {
    const type = words.find((word) => /^[a-z]\w+$/i.test(word) && !/^x\d+$/.test(word))
    const [from = '', to = ''] = words.find((word) => word.includes('>'))?.split('>') ?? []
    return this.#running.network.filter(
      (message) =>
        (type === undefined || message.type === type) &&
        (from === '' || message.from === Number(from)) &&
        (to === '' || message.to === Number(to)),
    )
  }

  #deliver(words: readonly string[], drop: boolean): void {
    const limit = Number(words.find((word) => /^x\d+$/.test(word))?.slice(1) ?? Number.POSITIVE_INFINITY)
    for (const message of this.#matching(words).slice(0, limit)) {
      const at = this.#running.network.indexOf(message)
      if (!drop) this.#running.deliver(at)
      else {
        this.#running.network.splice(at, 1)
        if (message.type === 'snapshot') this.#running.act(message.from, (node) => node.reportSnapshot(message.to, false))
      }
    }
  }

  /** Returns the actual values that differ from the expected ones, or an empty string. */
  #expect(words: readonly string[]): string {
    const cluster = this.#running
    const wrong: string[] = []
    const compare = (name: string, value: string | number, expected: string): void => {
      if (String(value) !== expected) wrong.push(`${name}=${value}`)
    }
    const count = words.find((word) => /^x\d+$/.test(word))?.slice(1) ?? '1'
    if (words[0] === 'network') compare(words.slice(1, -1).join(' '), this.#matching(words.slice(1)).length, count)
    else if (words[0] === 'reads') for (const [name, index] of options(words)) compare(name, cluster.answers.get(name) ?? 'none', index)
    else if (words[0] === 'leaders') {
      const leaders = [...cluster.members.values()].filter(({ node }) => node?.status().role === 'leader').map(({ id }) => id)
      if (words[1] === 'one') compare('leaders', leaders.length, '1')
      else compare('leaders', leaders.length === 0 ? 'none' : leaders.join(), words[1] ?? '')
    } else for (const [name, expected] of options(words)) compare(name, this.#actualValue(Number(words[0]), name), expected)
    return wrong.join(' ')
  }

  #actualValue(id: NodeId, name: string): string | number {
    const { machine, disk } = this.#running.member(id)
    const status = this.#running.node(id).status()
    const follower = name.startsWith('progress') ? status.progress.get(Number(name.slice('progress'.length))) : undefined
    switch (name) {
      case 'role':
        return status.role
      case 'term':
      case 'leader':
      case 'vote':
      case 'commit':
        return status[name]
      case 'applied':
        return machine.applied
      case 'last':
        return status.lastIndex
      case 'first':
        return status.firstIndex
      case 'log':
        return disk
          .entries(disk.firstIndex(), disk.lastIndex() + 1, Number.POSITIVE_INFINITY)
          .map((entry) => entry.term)
          .join()
      case 'data':
        return machine.data.join()
      case 'voters':
        return status.members.voters.join()
      case 'outgoing':
        return status.members.votersOutgoing.join()
      case 'learners':
        return status.members.learners.join()
      default:
        return follower ? `${follower.state}/${follower.match}/${follower.next}` : 'unknown'
    }
  }
}

function parseChange(word: string): ConfigChange['changes'][number] {
  const [type = '', id] = word.split(':')
  if (type !== 'addVoter' && type !== 'addLearner' && type !== 'remove') throw new Error(`unknown change "${type}"`)
  return { type, id: Number(id) }
}
