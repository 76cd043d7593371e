/**
 * What a Raft node must do in each step, by figure 2 of the paper and chapters 3, 4 and 9 of the thesis. A node that refuses a vote or drops
 * a response breaks no safety property, and the next timeout usually hides it. These rules report it at once.
 */
import type { RaftNode } from '../../../../store/raft/node.js'
import type { Append, ConfState, InstallSnapshot, Message, NodeId, PreVote, Vote } from '../../../../store/raft/types.js'
import { must } from '../must.js'

export type ConfigChange = Parameters<RaftNode['applyConfigChange']>[0]
type RaftState = ReturnType<RaftNode['inspect']>

interface Before extends Pick<RaftState, 'role' | 'term' | 'vote' | 'leader' | 'electionElapsed' | 'transferee' | 'members'> {
  readonly commit: number
  readonly last: RaftState['log']['lastId']
}

/** One call of a node. `before` has copies of the values that the call may change. */
class Step {
  readonly now: RaftState
  readonly before: Before
  readonly #what: Message | string
  readonly #queued: readonly [number, number]

  constructor(now: RaftState, what: Message | string) {
    const { role, term, vote, leader, electionElapsed, transferee, members, log } = now
    this.now = now
    this.#what = what
    this.#queued = [now.messages.length, now.messagesAfterPersist.length]
    this.before = { role, term, vote, leader, electionElapsed, transferee, members, commit: log.committed, last: log.lastId }
  }

  /** Whether it has sent a message with these fields. */
  sent(fields: Readonly<Record<string, unknown>>): boolean {
    const all: readonly object[] = [...this.now.messages.slice(this.#queued[0]), ...this.now.messagesAfterPersist.slice(this.#queued[1])]
    return all.some((message) => Object.entries(fields).every(([name, value]) => Reflect.get(message, name) === value))
  }

  must(condition: unknown, duty: string): void {
    if (condition) return
    const { role, term } = this.before
    const what = JSON.stringify(this.#what, (name, value) => (name === 'data' ? undefined : value))
    must(false, `member ${this.now.id}, a ${role} in term ${term}, must ${duty} after ${what}`)
  }
}

/** Returns a node that throws if a call of `node` breaks a rule. */
export function checked(node: RaftNode): RaftNode {
  const call = (what: Message | string, rule: (step: Step) => () => void, act: () => void): void => {
    const check = rule(new Step(node.inspect(), what))
    act()
    check()
  }
  return {
    ...node,
    tick: () => call('a tick', ofTick, node.tick),
    step(message) {
      if (message.type === 'storageAppendResponse' || message.type === 'storageApplyResponse') node.step(message)
      else
        call(
          message,
          (step) => ofMessage(step, message),
          () => node.step(message),
        )
    },
    forgetLeader: () => call('forgetLeader()', ofForgetting, node.forgetLeader),
    stepDown: () => call('stepDown()', (step) => () => step.must(step.now.role !== 'leader', 'follow'), node.stepDown),
    reportSnapshot(id, ok) {
      node.reportSnapshot(id, ok)
      must(node.status().progress.get(id)?.state !== 'snapshot', `the leader still waits for a snapshot to reach member ${id}`)
    },
    applyConfigChange(change) {
      const { members, membersBeforeSnapshot = members } = node.inspect()
      const result = node.applyConfigChange(change)
      must(textOf(result) === textOf(changed(membersBeforeSnapshot, change)), `${JSON.stringify(change)} gives the wrong members`)
      return result
    },
  }
}

const textOf = ({ voters, votersOutgoing, learners, learnersNext, autoLeave }: ConfState): string =>
  `${[voters, votersOutgoing, learners, learnersNext].map((ids) => ids.toSorted()).join(';')} ${autoLeave}`

function changed(old: ConfState, { transition, changes }: ConfigChange): ConfState {
  const roleOf = (id: NodeId): string | undefined => changes.findLast((change) => change.id === id)?.type
  const having = (type: string, ids: readonly NodeId[]): NodeId[] =>
    [...new Set([...ids, ...changes.map(({ id }) => id)])].filter((id) => (roleOf(id) ?? type) === type)
  const learners = having('addLearner', [...old.learners, ...old.learnersNext])
  const isJoint = transition !== 'auto' || changes.length > 1
  const votersOutgoing = isJoint ? old.voters : []
  return {
    voters: having('addVoter', old.voters),
    votersOutgoing,
    learners: learners.filter((id) => !votersOutgoing.includes(id)),
    learnersNext: learners.filter((id) => votersOutgoing.includes(id)),
    autoLeave: isJoint && transition !== 'jointExplicit',
  }
}

export const votersOf = ({ voters, votersOutgoing }: ConfState): NodeId[] => [...voters, ...votersOutgoing]

const isQuorum = ({ voters, votersOutgoing }: ConfState, agrees: (id: NodeId) => boolean): boolean =>
  [voters, votersOutgoing].every((half) => half.length === 0 || 2 * half.filter(agrees).length > half.length)

/** A voter campaigns unless a snapshot or a committed change of the members waits to be applied. */
function mayCampaign({ id, members, log }: RaftState): boolean {
  if (!votersOf(members).includes(id) || log.unstable.snapshot) return false
  return !log.slice(log.applied + 1, log.committed + 1, Number.POSITIVE_INFINITY)?.some(({ type }) => type === 'config')
}

function mustCampaign(step: Step, type: 'vote' | 'preVote', term: number): void {
  const { last, members } = step.before
  const isAsked = (to: NodeId): boolean => to === step.now.id || step.sent({ type, to, term, lastIndex: last.index, lastTerm: last.term })
  step.must(step.now.role === (type === 'vote' ? 'candidate' : 'preCandidate') && votersOf(members).every(isAsked), 'ask every voter')
}

function ofForgetting(step: Step): () => void {
  const { now, before } = step
  return () =>
    step.must(now.leader === (before.role === 'follower' && !now.config.leaseReads ? 0 : before.leader), 'forget only as a follower')
}

function ofTick(step: Step): () => void {
  const { now, before } = step
  const { config } = now
  if (before.role !== 'leader') {
    const isDue = before.electionElapsed + 1 >= now.electionTimeout && mayCampaign(now)
    return () => (isDue ? mustCampaign(step, config.preVote ? 'preVote' : 'vote', before.term + 1) : step.must(!step.sent({}), 'wait'))
  }
  const isCheckDue = before.electionElapsed + 1 >= config.electionTicks
  const isActive = (id: NodeId): boolean => id === now.id || now.progress.get(id)?.recentActive === true
  const stays = !isCheckDue || !config.checkQuorum || isQuorum(before.members, isActive)
  return () => {
    step.must(stays === (now.role === 'leader'), 'lead exactly if a quorum responds')
    step.must(now.transferee === (isCheckDue ? 0 : before.transferee), 'give a transfer one election timeout')
    if (!stays) return
    const others = [...now.progress].filter(([id]) => id !== now.id)
    if (isCheckDue && config.checkQuorum) step.must(!others.some(([, { recentActive }]) => recentActive), 'count the responses anew')
    if (config.heartbeatTicks === 1)
      step.must(
        others.every(([to]) => step.sent({ type: 'heartbeat', to })),
        'send heartbeats',
      )
  }
}

function ofMessage(step: Step, message: Message): () => void {
  const { now, before } = step
  const { type, from, term } = message
  const ignore = (): void => step.must(now.term === before.term && now.role === before.role && !step.sent({}), 'ignore it')
  if (type.endsWith('Response') && !now.progress.has(from)) return ignore
  if (type === 'propose' || type === 'readIndex') return () => mustForward(step, type)
  if (term < before.term) {
    const answersLeader = (type === 'append' || type === 'heartbeat') && (now.config.checkQuorum || now.config.preVote)
    return answersLeader || type === 'preVote' ? () => step.must(step.sent({ to: from, term: before.term }), 'tell its term') : ignore
  }
  if (type === 'vote' || type === 'preVote') {
    const hasLeader = now.config.checkQuorum && before.leader !== 0 && before.electionElapsed < now.config.electionTicks
    return term > before.term && hasLeader && !message.transfer ? ignore : ofVoteRequest(step, message)
  }
  if (type === 'append' || type === 'heartbeat' || type === 'snapshot') {
    const check = type === 'heartbeat' ? undefined : type === 'append' ? ofAppend(step, message) : ofSnapshot(step, message)
    return () => {
      step.must(now.role === 'follower' && now.leader === from && now.term === term && now.electionElapsed === 0, 'follow the sender')
      if (type !== 'heartbeat') return check?.()
      step.must(step.sent({ type: 'heartbeatResponse', to: from, readSequence: message.readSequence }), 'respond')
      step.must(now.log.committed === Math.max(before.commit, message.commit), 'learn the commit index')
    }
  }
  if (type === 'timeoutNow' && (before.role === 'follower' || term > before.term) && mayCampaign(now))
    return () => mustCampaign(step, 'vote', term + 1)
  if (term > before.term && !(type === 'preVoteResponse' && !message.reject))
    return () => step.must(now.role === 'follower' && now.term === term, 'enter the later term')
  if (before.role === 'leader') return ofLeader(step, message)
  if (before.role === 'follower') return () => (type === 'transferLeader' ? mustForward(step, type) : ignore())
  const isAwaited = type === (before.role === 'candidate' ? 'voteResponse' : 'preVoteResponse')
  return isAwaited && 'commitTerm' in message ? ofVote(step, message) : ignore
}

function mustForward(step: Step, type: Message['type']): void {
  const { role, leader } = step.before
  const isBarred = type === 'propose' && step.now.config.disableProposalForwarding
  if (role === 'follower' && leader !== 0 && !isBarred) step.must(step.sent({ type, to: leader }), 'forward it')
}

/** A rejected request or vote carries its sender's commit index. */
const commitLearnedFrom = ({ log }: RaftState, { commit, commitTerm }: Pick<Vote, 'commit' | 'commitTerm'>): number =>
  Math.max(log.committed, log.term(commit) === commitTerm ? commit : 0)

function ofVoteRequest(step: Step, request: Vote | PreVote): () => void {
  const { now, before } = step
  const { type, from, term, lastTerm, lastIndex } = request
  const isFree = term > before.term || before.vote === from || (before.vote === 0 && before.leader === 0)
  const isGranted = isFree && (lastTerm - before.last.term || lastIndex - before.last.index) >= 0
  const commit = commitLearnedFrom(now, request)
  return () => {
    step.must(step.sent({ type: `${type}Response`, to: from, reject: !isGranted }), isGranted ? 'grant it' : 'reject it')
    step.must(now.term === (type === 'vote' ? term : before.term), 'enter the term of a real vote only')
    if (type === 'preVote') step.must(now.vote === before.vote, 'keep its vote')
    else if (isGranted) step.must(now.vote === from && now.electionElapsed === 0, 'record its vote')
    if (!isGranted && now.role !== 'leader') step.must(now.log.committed === commit, 'learn the commit index')
  }
}

function ofVote(step: Step, response: Pick<Vote, 'from' | 'commit' | 'commitTerm'> & { readonly reject: boolean }): () => void {
  const { now, before } = step
  const votes = new Map([[response.from, !response.reject], ...now.votes])
  const commit = response.reject ? commitLearnedFrom(now, response) : before.commit
  const isWon = isQuorum(before.members, (id) => votes.get(id) === true)
  const isOpen = isQuorum(before.members, (id) => votes.get(id) !== false)
  return () => {
    step.must(now.log.committed === commit, 'learn the commit index')
    const mayHaveOldMembers = commit > before.commit && !mayCampaign(now)
    if (mayHaveOldMembers) step.must(now.role === 'follower' || !votersOf(now.members).includes(now.id), 'give up')
    else if (!isWon) step.must(now.role === (isOpen ? before.role : 'follower'), 'go on exactly if it can still win')
    else if (before.role === 'preCandidate') mustCampaign(step, 'vote', before.term + 1)
    else step.must(now.role === 'leader' && now.log.lastId.term === now.term, 'lead, and append an entry')
  }
}

function ofAppend(step: Step, { from: to, prevIndex, prevTerm, entries, commit }: Append): () => void {
  const { now, before } = step
  const { log } = now
  const isStale = prevIndex < before.commit
  const fits = !isStale && log.term(prevIndex) === prevTerm
  const end = prevIndex + entries.length
  const changesLog = fits && entries.some(({ index, term }) => log.term(index) !== term)
  const response = isStale ? { index: before.commit, reject: false } : { index: fits ? end : prevIndex, reject: !fits }
  return () => {
    step.must(step.sent({ type: 'appendResponse', to, ...response }), `respond with ${response.index}`)
    step.must(log.lastIndex === (changesLog ? end : before.last.index), 'replace entries exactly from a conflict on')
    step.must(log.committed === Math.max(before.commit, fits ? Math.min(commit, end) : 0), 'commit what matches')
  }
}

function ofSnapshot(step: Step, { from: to, snapshot }: InstallSnapshot): () => void {
  const { now, before } = step
  const isNeeded = snapshot.index > before.commit && now.log.term(snapshot.index) !== snapshot.term
  const index = Math.max(before.commit, snapshot.index)
  return () => {
    step.must(now.log.committed === index && step.sent({ type: 'appendResponse', to, index, reject: false }), 'commit and confirm it')
    step.must(now.log.lastIndex === (isNeeded ? index : before.last.index), 'replace its log exactly if that lacks the snapshot')
    step.must(textOf(now.members) === textOf(isNeeded ? snapshot.members : before.members), 'have the members of its log')
  }
}

function ofLeader(step: Step, message: Message): () => void {
  const { now, before } = step
  const to = message.from
  const progress = now.progress.get(to)
  const { match = 0, next = 0, state } = progress ?? {}
  const mustSend = (): void => step.must(step.sent({ type: 'append', to }) || step.sent({ type: 'snapshot', to }), 'send what is missing')
  return () => {
    step.must(now.role === 'leader', 'go on leading')
    if (!progress || (message.type !== 'appendResponse' && message.type !== 'heartbeatResponse')) return
    step.must(progress.recentActive, 'count the sender as active')
    if (message.type === 'heartbeatResponse') return match < before.last.index && state !== 'snapshot' ? mustSend() : undefined
    step.must(progress.match === (message.reject ? match : Math.max(match, message.index)), 'record exactly what the sender has')
    const isCurrent = state === 'probe' ? message.index === next - 1 : state === 'replicate' && message.index > match
    if (message.reject) return isCurrent ? mustSend() : undefined
    if (progress.match === match) return
    const isStored = (index: number): boolean => isQuorum(now.members, (id) => (now.progress.get(id)?.match ?? 0) >= index)
    if (now.log.term(progress.match) === now.term && isStored(progress.match)) step.must(now.log.committed >= progress.match, 'commit')
    if (to === now.id) return
    if (progress.state !== 'snapshot')
      step.must(progress.isPaused || progress.inflights.full || progress.next > now.log.lastIndex, 'fill its window')
    const mayLead = to === now.transferee && progress.match === now.log.lastIndex
    step.must(step.sent({ type: 'timeoutNow' }) === mayLead, 'hand over exactly if the transferee has its whole log')
  }
}
