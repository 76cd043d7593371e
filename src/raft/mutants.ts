/**
 * Bugs on purpose: each is a mistake that a Raft has been shipped with, or that the papers warn of, and can be switched on by name so that
 * tests can show that they would have found it, and so that people can watch what it breaks. Nobody runs with one by accident: the core
 * has them only if its options list them (config.ts), which tests and simulations do and nothing else may.
 *
 * At the very place where the mistake would be made stands `mutated(of, 'its-name')`, false in production for the price of
 * comparing one number. Next: config.ts.
 */

/** The mutants by name, with what each does wrong. */
export const raftMutants = {
  'vote-not-persisted': 'votes are not persisted, so a restarted member votes again in the same term',
  'vote-ignores-log': 'a vote is given to a candidate whose log lacks committed entries',
  'vote-compares-length-first': 'the longer log counts as more up to date, regardless of its last term',
  'votes-twice': 'a member grants every vote request in its term',
  'votes-kept': 'pre-vote responses count as votes in the following election',
  'commit-old-term-by-counting': "entries of an earlier term are committed once a majority has them (the paper's figure 8)",
  'commit-beyond-append': "a follower commits entries beyond those that the leader's append confirmed",
  'commit-quorum-one-short': 'a leader commits with one voter less than a majority',
  'acknowledges-whole-log': 'a follower acknowledges its whole log instead of only the matched entries',
  'acknowledges-one-too-many': 'a follower acknowledges one entry past the end of the append',
  'proposal-replaces-uncommitted': 'a leader overwrites uncommitted entries with a new proposal',
  'append-truncates-matching': 'an append truncates later entries even when there is no conflict',
  'counts-itself-before-durable': 'a leader counts its own copy of an entry before persisting it',
  'promises-before-durable': 'votes and append acknowledgements are sent before they are persisted',
  'durable-in-any-term': 'a completed disk write is credited to an entry that has since been replaced',
  'restart-skips-unapplied': 'entries committed but not applied before a crash are skipped after the restart',
  'restarted-waits-too-long': 'a restarted member does not campaign for a very long time',
  'read-unconfirmed': 'a leader serves reads without confirming its leadership',
  'read-quorum-one-short': 'a read is confirmed by one voter less than a majority',
  'read-index-reused': 'a retried read counts heartbeat responses from its first attempt',
  'read-before-own-commit': 'a new leader serves reads before committing an entry in its term',
  'forwarded-read-answered-here': 'the response to a forwarded read goes to the leader instead of the requester',
  'joint-counts-new-half-only': 'commits in a joint configuration ignore the old voters',
  'joint-forgotten-at-start': 'a member that restarts in a joint configuration forgets the old voters',
  'two-changes-at-once': 'a membership change is proposed before the previous one is applied',
  'change-before-own-commit': "a new leader proposes a membership change while an earlier leader's may be pending",
  'snapshot-keeps-old-members': 'the membership in a snapshot is ignored',
  'change-applied-over-snapshot': 'a membership change older than a snapshot is applied on top of it',
  'backs-up-fifty-at-most': 'a leader searches only the last fifty entries for the point where logs diverge',
  'no-stickiness': 'members grant votes while their leader is still active',
  'leader-never-steps-down': 'a leader never steps down after losing its quorum',
  'precandidate-keeps-leader': 'a pre-candidate still treats its old leader as active',
  'stale-pre-vote-unanswered': 'a pre-vote from an earlier term gets no response, so its sender waits forever',
  'stale-leader-unanswered': 'a leader from an earlier term is not notified of the newer term',
  'candidate-ignores-leader': 'a candidate ignores the leader that won its term',
  'transfer-never-expires': 'a failed leadership transfer blocks proposals forever',
  'transfer-to-lagging': 'leadership is transferred before the target has caught up',
  'learner-campaigns': 'a learner starts an election',
  'unlisted-campaigns': 'a node outside the configuration starts an election',
} as const

export type RaftMutant = keyof typeof raftMutants

/** None: the normal case. */
export const noMutants: ReadonlySet<RaftMutant> = new Set()

/** Whether this bug is switched on. */
export function mutated(mutants: ReadonlySet<RaftMutant>, name: RaftMutant): boolean {
  return mutants.size > 0 && mutants.has(name)
}
