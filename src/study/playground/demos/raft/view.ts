/** What the Raft page shows, read from the nodes and their disks. */
import type { RaftState } from '../../../../store/raft/state.js'
import { type Entry, type Message, type NodeId, noNode, type Role } from '../../../../store/raft/types.js'
import type { RaftCluster } from './cluster.js'
import type { Packet } from './network.js'
import { nameOf, type Server } from './server.js'

export interface ServerView {
  readonly id: NodeId
  readonly name: string
  readonly role: Role | 'stopped'
  readonly term: number
  readonly votedFor: string | undefined
  readonly isCutOff: boolean
  /** A leader's heartbeat timer, or another running server's election timer. */
  readonly timer: { readonly leftMs: number; readonly longestMs: number } | undefined
  /** For a candidate, whether each server has granted its vote. Undefined where no response has arrived. */
  readonly votes: readonly (boolean | undefined)[]
  readonly commit: number
  /** A new leader's first entry has an empty value. */
  readonly log: readonly { readonly term: number; readonly value: string }[]
  /** The index of the next entry that the leader of the latest term will send to this server. */
  readonly nextIndex: number | undefined
}

export interface PacketView extends Packet {
  readonly route: string
  readonly summary: string
  readonly fields: string
}

export interface RaftView {
  readonly servers: readonly ServerView[]
  readonly packets: readonly PacketView[]
}

export function viewOf(cluster: RaftCluster): RaftView {
  const [leader] = cluster.servers.filter(({ isLeader }) => isLeader).sort((a, b) => b.term - a.term)
  return { servers: cluster.servers.map((server) => serverView(cluster, server, leader)), packets: cluster.network.packets.map(packetView) }
}

const textOf = ({ data }: Entry): string => String.fromCharCode(...data)
const listOf = (entries: readonly Entry[]): string => JSON.stringify(entries.map(textOf))

function serverView({ servers, network }: RaftCluster, { id, name, node, disk, log }: Server, leader: Server | undefined): ServerView {
  const state = node?.inspect()
  const { term, vote, commit } = disk.initialState().hardState
  const role = state?.role ?? 'stopped'
  return {
    ...{ id, name, role, term, commit },
    votedFor: vote === noNode ? undefined : nameOf(vote),
    isCutOff: network.cutOff.has(id),
    timer: state && timerOf(state),
    votes: role === 'candidate' || role === 'preCandidate' ? servers.map((voter) => state?.votes.get(voter.id)) : [],
    log: log.map((entry) => ({ term: entry.term, value: textOf(entry) })),
    nextIndex: id === leader?.id ? undefined : leader?.node?.status().progress.get(id)?.next,
  }
}

function timerOf({ role, config, heartbeatElapsed, electionElapsed, electionTimeout }: RaftState): ServerView['timer'] {
  if (role === 'leader') return { leftMs: config.heartbeatTicks - heartbeatElapsed, longestMs: config.heartbeatTicks }
  return { leftMs: electionTimeout - electionElapsed, longestMs: config.electionTicks + config.electionSpreadTicks }
}

function packetView(packet: Packet): PacketView {
  const { type: _, from, to, ...rest } = packet.message
  const entries = 'entries' in rest && { entries: listOf(rest.entries) }
  const fields = Object.entries({ ...rest, ...entries }).map(([name, value]) => `${name}: ${value}`)
  return { ...packet, route: `${nameOf(from)} → ${nameOf(to)}`, summary: summaryOf(packet.message), fields: fields.join(', ') }
}

function summaryOf(message: Message): string {
  const term = `term ${message.term}`
  switch (message.type) {
    case 'voteResponse':
    case 'preVoteResponse':
      return `${term}, ${message.reject ? 'refused' : 'granted'}`
    case 'append':
      return `${term}, entries ${listOf(message.entries)} after ${message.prevIndex}, commit ${message.commit}`
    case 'appendResponse':
      return `${term}, ${message.reject ? 'no match at' : 'matches up to'} ${message.index}`
    case 'propose':
      return 'a forwarded write'
    default:
      return term
  }
}
