/**
 * Wrong solutions of the raft-election lab, which the grader must fail with a message that matches `failures`.
 *
 * `wrong` maps the name of a correct solution in test/study/solutions to its mistakes. Each mistake is `[test, from, to, from, to, …]`: the
 * lab's test to try first, and then pairs of arguments for String.replace() on the solution's text. See test/support/labs.ts.
 */
export const failures = /^(Invariant|Progress|Stability|Economy|Majority|Election timer)/

const [refused, old] = ['refused vote requests', 'heartbeats of an old leader']
const restart = "if (role !== 'leader') resetTimer();"

export const wrong = {
  'raft-polling': {
    'restarts its timer at any message': [old, 'if (sentIn > epoch)', 'wait(); $&'],
    'stores the term, but not the vote': ['every short election', 'const mail =', 'choice = null; $&'],
  },
  'raft-election-only': {
    'restarts its timer at a request that it ignores': [refused, 'if (asked > term)', 'wait(); $&'],
    "restarts its timer before it checks a heartbeat's term": [old, 'if (led < term)', 'wait(); $&'],
    'resumes as the leader if it had voted for itself': [
      'rivals among three servers',
      'void poll()',
      'if (choice === name) { supporters = new Set(peers); supporters.add(name); announce(term, name) }; $&',
    ],
    'counts a vote of the previous term, since the voter is alive': [
      'rivals among three servers',
      'supported !== term',
      'supported < term - 1',
    ],
  },
  'raft-paper': {
    'does not restart its timer when it grants a vote': ['a granted vote', /(votedFor = from\s+save\(\))\s+resetTimer\(\)/, '$1'],
    'restarts a short timer at any vote request': [
      refused,
      'const lastTerm =',
      `${restart} $&`,
      '300, 600',
      '75, 150',
      'every(100',
      'every(45',
    ],
    'restarts its timer at any vote request': [refused, 'const lastTerm =', `${restart} $&`],
    'restarts its timer when it refuses a second vote in a term': [refused, 'const lastTerm =', `if (request.term === term) ${restart} $&`],
    "restarts a follower's timer when it refuses a second vote": [
      refused,
      'const lastTerm =',
      "if (request.term === term && role === 'follower') resetTimer(); $&",
    ],
    'restarts its timer at a vote request of an old term': [refused, 'const lastTerm =', `if (request.term < term) ${restart} $&`],
    "restarts its timer at an old leader's heartbeat": [old, 'if (request.term < term)', `${restart} $&`],
    'stores the term, but not the vote': ['every short election', '{ term, votedFor, log })', '{ term, log })'],
    'votes first, and stores afterwards': [
      'rivals among three servers',
      /(votedFor = from)\s+save\(\)/,
      '$1',
      "send(from, 'vote', { granted })",
      '$&; save()',
    ],
    'counts votes instead of voters': ['rivals among five servers', 'votes.add(from)', 'votes.add(votes.size)'],
    'counts the late votes of an earlier term': ['rivals among three servers', "'candidate' || reply.term !== term", "'candidate'"],
    'keeps its votes after a split vote': [
      'rivals among five servers',
      "role = 'candidate'",
      "if (role !== 'candidate') votes.clear(); $&",
      'votes = new Set([name])',
      'votes.add(name)',
    ],
    'forgets its vote once the term has a leader': ['rivals among three servers', 'announce(term, from)', '$&; votedFor = null'],
    'has a fixed election timeout': ['one leader, which stays', 'random.between(300, 600)', '400'],
    'sends a heartbeat after each reply': [
      'one leader, which stays',
      'timer = every(100, () => peers.forEach(replicate))',
      '',
      'const index = matchIndex[from]',
      '$&; replicate(from)',
    ],
    'yields to a rival with a lower name, to end a split vote': [
      'rivals among three servers',
      'const lastTerm = termAt(log.length)',
      "$&; if (role === 'candidate' && request.term === term && from < name) votedFor = null",
    ],
    'stores a new term only when it votes': ['rivals among three servers', /(votedFor = null)\s+save\(\)/, '$1'],
    'leaves it to the next heartbeat to start the timer of a replaced leader': [
      'recovery',
      "if (role === 'leader') resetTimer()",
      "if (role === 'leader') timer.cancel()",
    ],
  },
  'raft-pre-vote': {
    'restarts its timer at a message of an old term': [
      old,
      "else this.send(from, 'newerTerm')",
      "else { this.elapsed = 0; this.send(from, 'newerTerm') }",
    ],
    // Servers a and c are candidates in the same term. Then a wins, is cut off, steps down, and gets c's vote request.
    'has no empty entry, and forgets its vote when it steps down for lack of a quorum': [
      'rivals among three servers',
      "< this.quorum) this.become('follower')",
      "< this.quorum) { this.become('follower'); this.vote = null }",
      'this.submit(null)',
      'this.broadcast()',
    ],
    'takes a pre-vote for a vote': ['rivals among three servers', "return this.ask('vote')", ''],
    'does not store when only the vote has changed': ['rivals among three servers', '[term, vote, log.length', '[term, log.length'],
  },
  'raft-loops': {
    'does not restart its timer when it grants a vote': ['a granted vote', /postpone\(\)\s+return true/, 'return true'],
    'restarts its timer before it decides on a vote': [refused, 'const own =', 'postpone(); $&'],
    'accepts a response of an earlier term': [
      'rivals among three servers',
      'calls.get(id)?.term === ballot.term',
      'calls.has(id) && output',
    ],
    'numbers its calls from 1 after a restart': ['rivals among three servers', /const id = .*/, 'const id = ++callCount'],
    'doubles its timeout after each lost election, without a limit': [
      'recovery',
      'const postpone = () => (deadline = now() + ',
      'let lost = 0; $&2 ** lost * ',
      'if (now() < deadline) continue',
      '$&; lost++',
      'announce(ballot.term, from)',
      '$&; lost = 0',
    ],
  },
}

/** More mistakes, written from the lab's page without reading its grader. Each comment describes a run that exposes the mistake. */
export const heldOut = {
  'raft-paper': {
    // A server that has led three terms causes 120 messages a second, counting the replies.
    'starts another heartbeat timer in each term that it leads': [
      'leaders fail',
      'timer = every(100, () => ',
      "every(100, () => role === 'leader' && ",
    ],
    // A server is cut off for ten timeouts.
    'takes its peers for dead after ten elections without a reply': [
      'no majority',
      'let timer',
      '$&; let silent = 0',
      'function observe(message) {',
      '$& silent = 0;',
      "for (const peer of peers) send(peer, 'requestVote'",
      'if (++silent > 10) return lead(); $&',
    ],
  },
  'raft-pre-vote': {
    // Server c wins a pre-vote and raises its term, but its vote requests are lost. Then c ignores the leader, and the leader ignores c.
    'does not reply to a message of an old term': ['recovery', "else this.send(from, 'newerTerm')", ''],
  },
  'raft-loops': {
    // Server b votes for a in term 1. It hears of term 2, crashes between the two stores, and then gets c's vote request for term 1.
    'stores the vote, and then the term': [
      'rivals among three servers',
      "storage.get('ballot') ?? { term: 0 }",
      "{ term: storage.get('term') ?? 0, vote: storage.get('vote') }",
      "storage.set('ballot', (ballot = { term, vote }))",
      "{ ballot = { term, vote }; storage.set('vote', vote ?? null); storage.set('term', term) }",
    ],
  },
}
