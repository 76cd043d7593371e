// Wrong solutions of the Paxos lab, which the grader must fail with a message that matches `failures`. The mistakes whose names start with
// "to save" are optimisations.
//
// `wrong` maps the name of a correct solution in test/study/solutions to its mistakes. Each mistake is `[test, from, to, from, to, …]`: the
// lab's test to try first, and then pairs of arguments for String.replace() on the solution's text. See test/support/labs.ts.
export const failures = /^Agreement|did not return within/

export const wrong = {
  paxos: {
    'to save a round, skips the first phase of its first ballot': [
      'one proposer after another',
      "broadcast('prepare', { ballot })",
      "if (ballot === id) broadcast('accept', { ballot, value }); else $&",
    ],
    'to save a round, returns the first accepted value that it hears of': [
      'a different acceptor is unreachable each time',
      'const { accepted } = promise',
      '$&; if (accepted) return finish(accepted.value)',
    ],
    'to save a round, retries only the second phase with a new ballot': [
      'competing proposers',
      'ballot += proposers',
      `$&
      if (round?.promises.size === 2) {
        round.votes.clear()
        timer = after(random.between(100, 300), () => begin(value))
        return broadcast('accept', { ballot, value: round.value })
      }`,
    ],
    'to save time, stores a promise 10 ms after it replies': [
      'interrupted ballots',
      'actor, storage }',
      'actor, storage, after }',
      "storage.set('state', { promised, accepted })",
      'after(10, () => $&)',
    ],
    'to save a store, skips it for a value that it has already accepted': [
      'interrupted ballots',
      'accepted = proposal\n',
      'const isSame = accepted?.value === proposal.value; accepted = proposal; if (!isSame)',
    ],
    'adopts the first accepted value': ['interrupted ballots', 'accepted.ballot > round.highest', 'round.highest === 0'],
    'counts an old vote in the second phase': ['interrupted ballots', 'vote.ballot === ballot', 'round.promises.size === 2'],
    'keeps the votes of its last ballot': ['interrupted ballots', 'votes: new Set()', 'votes: round?.votes ?? new Set()'],
    'lets one proposer decide': [
      'a different acceptor is unreachable each time',
      /propose\(value\) \{[\s\S]*?\n {4}\},/,
      `propose(value) {
        const send = () => { actor('p1').cast('decide', value); timer = after(200, send) }
        return new Promise((resolve) => { finish = resolve; send() }).finally(() => timer.cancel())
      },
      decide: (value, from) => actor(from).cast('decided', (round ??= value)),
      decided: (value) => finish(value),`,
    ],
    'to save time, keeps a lone promise for its next ballot': [
      'proposals at any time',
      'round = { value,',
      'if (round?.promises.size !== 1) $&',
    ],
    'to save bytes, does not report a vote to the proposer that asked for it': [
      'a different acceptor is unreachable each time',
      "'promise', { ballot, accepted }",
      "'promise', { ballot, accepted: accepted?.ballot % 3 === ballot % 3 ? undefined : accepted }",
    ],
    'to save a message, counts the vote that it adopts': [
      'interrupted ballots',
      'highest: accepted.ballot }',
      'highest: accepted.ballot, votes: new Set([from]) }',
    ],
  },
  'paxos-windows': {
    'votes without promising': ['interrupted ballots', 'state.promised = ballot', "if (kind === 'prepare') $&"],
    'asks one acceptor at a time, and votes without promising': [
      'interrupted ballots',
      /(actor\(name\).*)\n.*([\s\S]*)(state.promised = ballot)/,
      "{ $1; await sleep(30) } $2 if (kind === 'prepare') $3",
    ],
    'adopts the first accepted value': ['interrupted ballots', 'b.ballot - a.ballot', '0'],
    'keeps the ballot of a repeated value': ['interrupted ballots', "kind === 'accept'", '$& && state.vote?.value !== value'],
    'counts an old vote': ['interrupted ballots', 'one.ballot === ballot', "(kind === 'accept' || $&)"],
    'counts an old promise': ['interrupted ballots', 'one.ballot === ballot', "(kind === 'prepare' || $&)"],
    'stores only when it votes': ['interrupted ballots', 'context.storage.set', "if (kind === 'accept') $&"],
    'reports its promise as the ballot of its vote': ['interrupted ballots', 'vote: state.vote', '$& && { ...state.vote, ballot }'],
    'takes equal values of different ballots for chosen': [
      'interrupted ballots',
      'if (promises &&',
      'if (votes[1]?.value === value) return value; $&',
    ],
    'accepts an old ballot with the same value': [
      'interrupted ballots',
      'ballot < state.promised',
      "$& && !(kind === 'accept' && state.vote?.value === value)",
    ],
    'to save a round, tries a shared fast ballot with a simple majority': [
      'a different acceptor is unreachable each time',
      'async propose(own) {',
      "$& if (await this.#ask('accept', 0, own)) return own",
      'ballot < state.promised',
      '$& || (ballot === 0 && state.vote)',
    ],
    'to save ballots, keeps a promise for an hour': [
      'very old copies',
      'ballot < state.promised',
      '$& && context.now() < state.until',
      'state.promised = ballot',
      '$&; state.until = context.now() + 3_600_000',
    ],
  },
  'paxos-rejections': {
    'shares ballots': ['interrupted ballots', '[++round, id]', '[++round, 0]'],
    'counts an old vote': ['interrupted ballots', '|| compare(', '|| reply.phase === 1 && compare('],
    'counts an old promise': ['interrupted ballots', '|| compare(', '|| reply.phase === 2 && compare('],
    'counts a promise as a vote': ['interrupted ballots', 'reply.phase !== request.phase || ', ''],
    'votes without promising': ['interrupted ballots', 'if (ok) ', 'if (ok && phase === 1) '],
    'adopts the greatest value': ['interrupted ballots', 'compare(b.ballot, a.ballot)', 'b.value.localeCompare(a.value)'],
    'orders votes by round alone': ['interrupted ballots', 'compare(b.ballot, a.ballot)', 'b.ballot[0] - a.ballot[0]'],
    'keeps the ballot of a repeated value': ['interrupted ballots', 'ok && phase === 2', "$& && storage.get('vote')?.value !== value"],
    'to save a ballot, counts a rejection that has voted for the same value': [
      'interrupted ballots',
      'if (!reply.ok)',
      'if (!reply.ok && !(request.phase === 2 && reply.vote?.value === request.value))',
    ],
    'to save space, frees a vote after ten seconds': [
      'very old copies',
      'actor, storage }',
      'actor, storage, after }',
      "storage.set('vote', { ballot, value })",
      "{ $&; after(10_000, () => storage.set('vote', null)) }",
    ],
  },
  'paxos-patient': {
    'adopts the oldest vote': ['interrupted ballots', 'b.voted - a.voted', '(a.voted || Infinity) - (b.voted || Infinity)'],
    'votes without promising': ['interrupted ballots', '{ promised: ballot, voted', '{ ...state, voted'],
  },
}

/** More mistakes, written from the lab's page without reading its grader. Each comment describes a run that exposes the mistake. */
export const heldOut = {
  paxos: {
    // Five seconds after a value is chosen, an old ballot overwrites the votes. Then the last proposer starts.
    'to save space, forgets a promise after five idle seconds': [
      'very old copies',
      'actor, storage }) {',
      'actor, storage, after }) { let expiry; const renew = () => { expiry?.cancel(); expiry = after(5000, () => (promised = 0)) }',
      /storage\.set/g,
      'renew(); $&',
    ],
    // Two proposers finish, and their notices are repeated before the third starts.
    'to save space, frees its vote after three notices that a proposer is done': [
      'proposals at any time',
      '() => timer.cancel()',
      "() => { timer.cancel(); broadcast('done', {}) }",
      'let { promised',
      'let notices = 0; $&',
      'accept(proposal, from) {',
      'done() { if (++notices === 3) accepted = undefined }, $&',
    ],
    // An acceptor votes in ballot 1, promises ballot 3, crashes, and then votes in ballot 2.
    'to save a store, keeps promises in memory once it has voted': [
      'interrupted ballots',
      "storage.set('state', { promised, accepted })",
      'if (!accepted) $&',
    ],
  },
  'paxos-windows': {
    // An acceptor promises ballots 1 and 2, crashes, and votes in both.
    'to save a store, skips it for a promise in the same round': [
      'interrupted ballots',
      'state.promised = ballot',
      'const isNew = Math.ceil(ballot / 10) > Math.ceil(state.promised / 10); $&',
      'context.storage.set',
      "if (isNew || kind === 'accept') $&",
    ],
  },
}
