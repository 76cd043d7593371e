/** The servers, their network and their clock. One tick of Raft is one virtual millisecond. */
import { createRandom } from '../../../../base/random.js'
import type { RaftOptions } from '../../../../store/raft/config.js'
import type { Entry, Message } from '../../../../store/raft/types.js'
import { Elections } from '../../elections.js'
import type { Remark } from '../../remark.js'
import type { DemoEvent } from '../demo.js'
import { Network } from './network.js'
import { nameOf, Server } from './server.js'

/** Election timeouts of 150 to 300 ms are the Raft paper's example. */
const timing = { electionTicks: 150, heartbeatTicks: 60 }

const entriesText = (first: number, last: number): string => (first === last ? `entry ${first}` : `entries ${first} to ${last}`)

export class RaftCluster {
  at = 0
  readonly servers: readonly Server[]
  readonly network: Network
  readonly events: DemoEvent[] = []
  /** The number of client writes so far. */
  writes = 0
  readonly #elections: Elections

  constructor(seed: string, size: number, options: Pick<RaftOptions, 'preVote' | 'checkQuorum'>) {
    const random = createRandom(seed)
    const ids = Array.from({ length: size }, (_, i) => i + 1)
    this.servers = ids.map((id) => new Server({ id, ...timing, ...options }, ids, random.fork(nameOf(id))))
    this.network = new Network(random.fork('network'))
    this.#elections = new Elections(
      ids.map(nameOf),
      (remark) => this.report(remark),
      (a, b) => this.network.connects(a, b),
    )
    this.settle()
  }

  report(remark: Remark): void {
    this.events.push({ ...remark, at: this.at })
  }

  advance(to: number): void {
    while (this.at < to) {
      this.at++
      for (const server of this.servers) server.node?.tick()
      this.settle()
      for (const message of this.network.arrivals(this.at)) this.#deliver(message)
    }
  }

  /** Sends the servers' pending messages and reports changes of role. Call it after changing a server. */
  settle(): void {
    for (const { id, node } of this.servers) if (!node) this.#elections.stopped(id)
    for (const server of this.servers) this.#flush(server)
  }

  #flush(server: Server): Message[] {
    const messages = server.flush()
    for (const message of messages) this.network.send(message, this.at)
    if (server.node) this.#elections.observe(server.node.inspect())
    return messages
  }

  #deliver(message: Message): void {
    const server = this.servers[message.to - 1]
    if (!server?.node) return
    const { commit, name: actor } = server
    const log = message.type === 'append' ? server.log : []
    server.node.step(message)
    const responses = this.#flush(server)
    if (responses.some((one) => one.type === 'voteResponse' && one.reject)) this.#reportRefusal(server, message)
    this.#reportDiscarded(server, log)
    if (server.isLeader && server.commit > commit)
      this.report({ actor, tone: 'ok', text: `commits ${entriesText(commit + 1, server.commit)}, which a majority has stored` })
  }

  /** Reports a vote that was refused because the candidate's log is behind. Other refusals need no explanation. */
  #reportRefusal({ node, name: actor }: Server, request: Message): void {
    if (request.type !== 'vote' || node?.inspect().log.isUpToDate({ index: request.lastIndex, term: request.lastTerm })) return
    this.report({ actor, tone: 'neutral', text: `refuses to vote for ${nameOf(request.from)}, whose log is behind its own` })
  }

  #reportDiscarded({ disk, name: actor }: Server, before: readonly Entry[]): void {
    const first = before.find(({ index, term }) => disk.term(index) !== term)
    if (first)
      this.report({
        actor,
        tone: 'bad',
        text: `discards its uncommitted ${entriesText(first.index, before.length)} to match the leader's log`,
      })
  }
}
