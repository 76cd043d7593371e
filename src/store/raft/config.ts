/** The options of a Raft member, with their defaults and validation. Durations are in ticks, and the caller decides how long a tick is. */
import { assert } from '../../base/assert.js'
import { type NodeId, noNode } from './types.js'

/** Only `id` is required. */
export interface RaftOptions {
  readonly id: NodeId
  /** The minimum election timeout: a follower campaigns after this many ticks without a leader. Default 10. */
  readonly electionTicks?: number
  /**
   * Each election timeout is extended by a random 0 to electionSpreadTicks - 1 ticks. A small spread elects a leader sooner, but causes
   * more split votes. Default electionTicks, as in etcd.
   */
  readonly electionSpreadTicks?: number
  /** The interval between the leader's heartbeats. Default 1. */
  readonly heartbeatTicks?: number
  /** Holds a pre-vote before each election, so that a member that rejoins after a partition does not depose the leader. Default true. */
  readonly preVote?: boolean
  /**
   * A leader steps down after electionTicks without contact to a quorum, and voters with an active leader ignore candidates. Default true.
   */
  readonly checkQuorum?: boolean
  /**
   * The leader serves reads without confirming its leadership, relying on checkQuorum as a lease. Reads can be stale if a member's clock
   * stops or runs fast, for example when a process or virtual machine is paused. Requires checkQuorum. Default false.
   */
  readonly leaseReads?: boolean
  /**
   * The last index that the state machine applied before the start. Later committed entries are returned again. Default: the snapshot's
   * index.
   */
  readonly applied?: number
  /** The maximum size of the entries in one append message. A larger entry is sent alone, so 0 sends entries one by one. Default 1 MiB. */
  readonly messageBytesMax?: number
  /** The maximum size of a Ready's committedEntries. A larger entry is returned alone. Default messageBytesMax. */
  readonly committedBytesMax?: number
  /** The maximum size of the uncommitted proposals in the leader's log. Further proposals are dropped. Default unlimited. */
  readonly uncommittedBytesMax?: number
  /** The maximum number of append messages in flight to one follower. Default 512. */
  readonly inflightMessagesMax?: number
  /** The maximum size of the entries in flight to one follower. Must be at least messageBytesMax. Default unlimited. */
  readonly inflightBytesMax?: number
  /** Followers drop proposals instead of forwarding them to the leader. Default false. */
  readonly disableProposalForwarding?: boolean
  /** The leader promotes any learner that has caught up, including a demoted voter (promotion.ts). Default false. */
  readonly promoteLearners?: boolean
  /**
   * Enables leaderLost(): a follower campaigns without waiting for the election timeout when the caller reports that the leader's process
   * has died. Standard Raft has no such signal. Default false.
   */
  readonly leaderLossHint?: boolean
  /** A leader steps down as soon as it applies a configuration change that removes or demotes it. Default false. */
  readonly stepDownOnRemoval?: boolean
  /**
   * Ready carries requests for an append thread and an apply thread, and committedEntries holds only durable entries. See node.ts. Default
   * false.
   */
  readonly asyncStorageWrites?: boolean
  /** Accepts configuration changes that the current configuration does not allow. For tests. Default false. */
  readonly disableConfigChangeValidation?: boolean
}

/** The options with their defaults filled in. */
export type RaftConfig = Required<RaftOptions>

/** Fills in the defaults and validates the options. `applied` is 0 if it was not set. */
export function raftConfig(options: RaftOptions): RaftConfig {
  const messageBytesMax = options.messageBytesMax ?? 1024 * 1024
  const { electionTicks = 10 } = options
  const config: RaftConfig = {
    electionTicks,
    electionSpreadTicks: electionTicks,
    heartbeatTicks: 1,
    preVote: true,
    checkQuorum: true,
    leaseReads: false,
    applied: 0,
    committedBytesMax: messageBytesMax,
    uncommittedBytesMax: Number.POSITIVE_INFINITY,
    inflightMessagesMax: 512,
    inflightBytesMax: Number.POSITIVE_INFINITY,
    disableProposalForwarding: false,
    promoteLearners: false,
    leaderLossHint: false,
    stepDownOnRemoval: false,
    asyncStorageWrites: false,
    disableConfigChangeValidation: false,
    ...options,
    messageBytesMax,
  }
  assert(Number.isInteger(config.id) && config.id > noNode, `a member's id must be an integer >= 1, not ${config.id}`)
  assert(config.heartbeatTicks >= 1, 'heartbeatTicks must be at least 1')
  assert(config.electionTicks > config.heartbeatTicks, 'electionTicks must be greater than heartbeatTicks')
  assert(config.electionSpreadTicks >= 1, 'electionSpreadTicks must be at least 1')
  assert(config.checkQuorum || !config.leaseReads, 'leaseReads requires checkQuorum')
  assert(config.messageBytesMax >= 0 && config.committedBytesMax >= 0, 'byte limits must not be negative')
  assert(config.inflightMessagesMax >= 1, 'inflightMessagesMax must be at least 1')
  assert(config.inflightBytesMax >= config.messageBytesMax, 'inflightBytesMax must be at least messageBytesMax')
  return config
}
