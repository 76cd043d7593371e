/** Planted bugs in the Raft core. Most are bugs that other implementations shipped or that the papers warn about. */
import type { MutantTable } from './patch.js'

/** quorumIndex(), with one voter less than a majority. */
const quorumIndexOneShort = `Math.min(...[$members.voters, $members.votersOutgoing].map((ids) =>
  ids.length === 0 ? Infinity : (ids.map((id) => $acknowledged(id) ?? 0).sort((a, b) => b - a)[Math.floor(ids.length / 2) - 1] ?? 0)))`

export const raftMutants = {
  'vote-not-persisted': {
    about: 'votes are not persisted, so a restarted member votes again in the same term',
    patches: [
      { file: 'src/store/raft/ready-builder.ts', within: 'hardStateOf', find: 'state.vote', replace: '0' },
      { file: 'src/store/raft/ready-builder.ts', find: 'vote !== hard.vote', replace: 'false' },
    ],
  },
  'vote-ignores-log': {
    about: 'a vote is given to a candidate whose log lacks committed entries',
    patches: [{ file: 'src/store/raft/step.ts', find: 'state.log.isUpToDate($last)', replace: 'true' }],
  },
  'vote-compares-length-first': {
    about: 'the longer log counts as more up to date, regardless of its last term',
    patches: [
      {
        file: 'src/store/raft/log.ts',
        find: 'last.term > own.term || $sameTerm',
        replace: 'last.index > own.index || (last.index === own.index && last.term >= own.term)',
      },
    ],
  },
  'votes-twice': {
    about: 'a member grants every vote request in its term',
    patches: [{ file: 'src/store/raft/step.ts', find: 'state.vote === message.from', replace: 'true' }],
  },
  'votes-kept': {
    about: 'pre-vote responses count as votes in the following election',
    patches: [{ file: 'src/store/raft/state.ts', within: 'reset', find: 'state.votes = new Map()', replace: 'undefined' }],
  },
  'commit-old-term-by-counting': {
    about: "entries of an earlier term are committed once a majority has them (the paper's figure 8)",
    patches: [{ file: 'src/store/raft/replication.ts', within: 'maybeCommit', find: 'state.term', replace: 'state.log.term(index) ?? $0' }],
  },
  'commit-beyond-append': {
    about: "a follower commits entries beyond those that the leader's append confirmed",
    patches: [
      { file: 'src/store/raft/log.ts', find: 'Math.min(leaderCommit, lastMatching)', replace: 'Math.min(leaderCommit, this.lastIndex)' },
    ],
  },
  'commit-quorum-one-short': {
    about: 'a leader commits with one voter less than a majority',
    patches: [{ file: 'src/store/raft/replication.ts', find: 'quorumIndex($members, $acknowledged)', replace: quorumIndexOneShort }],
  },
  'acknowledges-whole-log': {
    about: 'a follower acknowledges its whole log instead of only the matched entries',
    patches: [
      { file: 'src/store/raft/follower.ts', find: 'appendResponse(state, $to, matched)', replace: '{ ...$0, index: log.lastIndex }' },
    ],
  },
  'acknowledges-one-too-many': {
    about: 'a follower acknowledges one entry past the end of the append',
    patches: [
      { file: 'src/store/raft/follower.ts', find: 'appendResponse(state, $to, matched)', replace: '{ ...$0, index: matched + 1 }' },
    ],
  },
  'proposal-replaces-uncommitted': {
    about: 'a leader overwrites uncommitted entries with a new proposal',
    patches: [
      { file: 'src/store/raft/replication.ts', within: 'appendEntries', find: 'state.log.lastIndex', replace: 'state.log.committed' },
    ],
  },
  'append-truncates-matching': {
    about: 'an append truncates later entries even when there is no conflict',
    patches: [{ file: 'src/store/raft/log.ts', find: 'this.matches(entry)', replace: 'false' }],
  },
  'counts-itself-before-durable': {
    about: 'a leader counts its own copy of an entry before persisting it',
    patches: [
      {
        file: 'src/store/raft/replication.ts',
        within: 'appendEntries',
        find: 'send(state, $response)',
        replace: 'state.progress.get(state.id)?.maybeUpdate(index) && maybeCommit(state), $0',
      },
    ],
  },
  'promises-before-durable': {
    about: 'votes and append acknowledgements are sent before they are persisted',
    patches: [
      {
        file: 'src/store/raft/state.ts',
        find: 'state.messagesAfterPersist.push(message)',
        replace: 'message.to === state.id ? $0 : state.messages.push(message)',
      },
    ],
  },
  'durable-in-any-term': {
    about: 'a completed disk write is credited to an entry that has since been replaced',
    patches: [{ file: 'src/store/raft/storage-response.ts', find: 'term === state.term', replace: 'true' }],
  },
  'restart-skips-unapplied': {
    about: 'entries committed but not applied before a crash are skipped after the restart',
    patches: [{ file: 'src/store/raft/node.ts', find: 'setMembers(state, $members)', replace: 'log.appliedTo(log.committed, []), $0' }],
  },
  'restarted-waits-too-long': {
    about: 'a restarted member does not campaign for a very long time',
    patches: [
      {
        file: 'src/store/raft/node.ts',
        find: 'becomeFollower(state, state.term, noNode)',
        replace: '$0, state.term > 0 && (state.electionTimeout *= 1000)',
      },
    ],
  },
  'read-unconfirmed': {
    about: 'a leader serves reads without confirming its leadership',
    patches: [{ file: 'src/store/raft/leader.ts', find: 'state.config.leaseReads', replace: 'true' }],
  },
  'read-quorum-one-short': {
    about: 'a read is confirmed by one voter less than a majority',
    patches: [{ file: 'src/store/raft/read-index.ts', find: 'quorumIndex($members, $acknowledged)', replace: quorumIndexOneShort }],
  },
  'read-index-reused': {
    about: 'a retried read counts heartbeat responses from its first attempt',
    patches: [{ file: 'src/store/raft/read-index.ts', find: 'this.#sequence += 1', replace: 'this.#sequence = 1' }],
  },
  'read-before-own-commit': {
    about: 'a new leader serves reads before committing an entry in its term',
    patches: [
      {
        file: 'src/store/raft/leader.ts',
        within: 'handleRead',
        find: 'state.log.term(state.log.committed) !== state.term',
        replace: 'false',
      },
    ],
  },
  'forwarded-read-answered-here': {
    about: 'the response to a forwarded read goes to the leader instead of the requester',
    patches: [{ file: 'src/store/raft/leader.ts', within: 'respondToRead', find: 'from === state.id', replace: 'true' }],
  },
  'joint-counts-new-half-only': {
    about: 'commits in a joint configuration ignore the old voters',
    patches: [
      { file: 'src/store/raft/replication.ts', within: 'maybeCommit', find: 'state.members', replace: '{ ...$0, votersOutgoing: [] }' },
    ],
  },
  'joint-forgotten-at-start': {
    about: 'a member that restarts in a joint configuration forgets the old voters',
    patches: [{ file: 'src/store/raft/node.ts', find: 'stored.members', replace: '{ ...$0, votersOutgoing: [], learnersNext: [] }' }],
  },
  'two-changes-at-once': {
    about: 'a membership change is proposed before the previous one is applied',
    patches: [{ file: 'src/store/raft/leader.ts', find: 'pendingConfigIndex > log.applied', replace: 'false' }],
  },
  'change-before-own-commit': {
    about: "a new leader proposes a membership change while an earlier leader's may be pending",
    patches: [
      { file: 'src/store/raft/state.ts', find: 'state.pendingConfigIndex = state.log.lastIndex', replace: 'state.pendingConfigIndex = 0' },
    ],
  },
  'snapshot-keeps-old-members': {
    about: 'the membership in a snapshot is ignored',
    patches: [{ file: 'src/store/raft/follower.ts', find: 'setMembers(state, snapshot.members)', replace: 'undefined' }],
  },
  'change-applied-over-snapshot': {
    about: 'a membership change older than a snapshot is applied on top of it',
    patches: [{ file: 'src/store/raft/reconfigure.ts', find: 'state.membersBeforeSnapshot !== undefined', replace: 'false' }],
  },
  'backs-up-fifty-at-most': {
    about: 'a leader searches only the last fifty entries for the point where logs diverge',
    patches: [
      {
        file: 'src/store/raft/leader.ts',
        find: 'progress.maybeDecreaseTo($rejected, hint)',
        replace: 'hint >= state.log.lastIndex - 50 && $0',
      },
    ],
  },
  'no-stickiness': {
    about: 'members grant votes while their leader is still active',
    patches: [{ file: 'src/store/raft/step.ts', find: '!message.transfer', replace: 'false' }],
  },
  'leader-never-steps-down': {
    about: 'a leader never steps down after losing its quorum',
    patches: [{ file: 'src/store/raft/leader.ts', find: 'isQuorumActive(state)', replace: '$0, true' }],
  },
  'precandidate-keeps-leader': {
    about: 'a pre-candidate still treats its old leader as active',
    patches: [{ file: 'src/store/raft/state.ts', within: 'becomePreCandidate', find: 'state.leader = noNode', replace: 'undefined' }],
  },
  'stale-pre-vote-unanswered': {
    about: 'a pre-vote from an earlier term gets no response, so its sender waits forever',
    patches: [{ file: 'src/store/raft/step.ts', within: 'handleStaleTerm', find: "message.type === 'preVote'", replace: 'false' }],
  },
  'stale-leader-unanswered': {
    about: 'a leader from an earlier term is not notified of the newer term',
    patches: [{ file: 'src/store/raft/step.ts', find: 'send(state, appendResponse(state, message.from, 0))', replace: 'undefined' }],
  },
  'candidate-ignores-leader': {
    about: 'a candidate ignores the leader that won its term',
    patches: [{ file: 'src/store/raft/candidate.ts', find: 'followAndStep(state, message)', replace: 'undefined' }],
  },
  'transfer-never-expires': {
    about: 'a failed leadership transfer blocks proposals forever',
    patches: [{ file: 'src/store/raft/leader.ts', within: 'tickLeader', find: 'state.transferee = noNode', replace: 'undefined' }],
  },
  'transfer-to-lagging': {
    about: 'leadership is transferred before the target has caught up',
    patches: [{ file: 'src/store/raft/leader.ts', within: 'transferTo', find: 'progress.match === state.log.lastIndex', replace: 'true' }],
  },
  'learner-campaigns': {
    about: 'a learner starts an election',
    patches: [{ file: 'src/store/raft/state.ts', within: 'isPromotable', find: 'own.learner', replace: 'false' }],
  },
  'unlisted-campaigns': {
    about: 'a node outside the configuration starts an election',
    patches: [
      {
        file: 'src/store/raft/state.ts',
        within: 'isPromotable',
        find: 'own !== undefined && $isVoter && $hasNoSnapshot',
        replace: 'own === undefined || $0',
      },
    ],
  },
} satisfies MutantTable
