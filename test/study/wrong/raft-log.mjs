/**
 * Wrong solutions of the raft-log lab, which the grader must fail with a message that matches `failures`.
 *
 * `wrong` maps the name of a correct solution in test/study/solutions to its mistakes. Each mistake is `[test, from, to, from, to, …]`: the
 * lab's test to try first, and then pairs of arguments for String.replace() on the solution's text. See test/support/labs.ts.
 */
export const failures = /^(Invariant|Progress|Validity)/

const [fourTerms, three, five] = ['every sequence of four terms', 'short terms of three servers', 'short terms of five servers']

const outdated = 'an outdated candidate'

export const wrong = {
  'raft-polling': {
    'restarts its timer at each higher term': [outdated, 'if (leader === name) wait()', 'wait()'],
    'trusts its empty entry to make counting safe, with batches of 100': [
      'long logs',
      ' && epochAt(has) === epoch',
      '',
      'log.slice(start)',
      'log.slice(start, start + 100)',
      'start >> 1',
      '0',
    ],
    'commits an entry of an earlier term by counting copies': [
      fourTerms,
      ' && epochAt(has) === epoch',
      '',
      /if \(committed < log.length.*/,
      '',
    ],
  },
  'raft-paper': {
    'restarts its timer at each higher term': [outdated, "if (role === 'leader') resetTimer()", 'resetTimer()'],
    'restarts its timer when it refuses an outdated log': [
      outdated,
      'const granted =',
      "if (!isUpToDate && role !== 'leader') resetTimer(); $&",
    ],
    'commits an entry of an earlier term by counting copies': [fourTerms, ' && termAt(index) === term', ''],
    'replaces the rest of its log without comparing': [three, /if \(entries.some.*/, 'if (entries.length > 0) {'],
    'votes for the longer log': [fourTerms, /const isUpToDate = .*/, 'const isUpToDate = request.lastIndex >= log.length'],
    'takes any success for its whole log': [three, 'Math.max(matchIndex[from], reply.match)', 'log.length'],
    'keeps matchIndex from its last term': [
      five,
      'matchIndex[peer] = 0',
      'matchIndex[peer] ??= 0',
      'nextIndex[from] = matchIndex[from] + 1',
      'nextIndex[from] = reply.match + 1',
      ' && reply.previous > matchIndex[from]',
      ' && reply.previous > 0',
    ],
    'counts acknowledgements of an earlier term': [five, "'leader' || reply.term !== term", "'leader' || reply.match > log.length"],
    'acknowledges first, and stores afterwards': [three, /(\.\.\.entries\])\s+save\(\)/, '$1', '{ ok: true, match })', '$&; save()'],
    'skips the consistency check for heartbeats': [
      three,
      'if (termAt(previous) !== previousTerm)',
      'if (previous > log.length || (entries.length > 0 && termAt(previous) !== previousTerm))',
    ],
    // Modelled on microsoft/CCF#5674.
    'discards uncommitted entries when it meets a new leader': [
      three,
      /append\(request, from\) \{/,
      '$& if (request.term > term && commitIndex > 0) log = log.slice(0, commitIndex);',
    ],
    // Modelled on markwylde/liferaft#8.
    'compares only the terms of two logs': [three, /const isUpToDate = .*/, 'const isUpToDate = request.lastTerm >= lastTerm'],
    'acknowledges its whole log, to save a round': [
      three,
      '{ ok: true, match })',
      '{ ok: true, match: log.length })',
      'reply.match)',
      'Math.min(reply.match, log.length))',
    ],
    'commits an old entry that it created itself': [
      fourTerms,
      'log.push({ term, command })',
      'log.push({ term, command, by: name })',
      'termAt(index) === term',
      'log[index - 1]?.by === name',
    ],
  },
  'raft-pre-vote': {
    'trusts its empty entry to make counting safe': [fourTerms, "if (this.log[this.agreed('match')].term === this.term) ", ''],
    'commits up to the end of its own log': [three, 'Math.min(commit, match)', 'Math.min(commit, this.last)'],
    'stores the log only when its length changes': [fourTerms, 'log.length, log.at(-1).term]', 'log.length]'],
    'gives old entries its own term, to commit them sooner': [
      'crashes and lost messages',
      'this.announce(this.term, this.name)',
      '$&; for (const entry of this.log.slice(this.commit + 1)) entry.term = this.term',
    ],
    'checks the log only in the pre-vote': [three, 'if ((lastTerm -', "if (phase === 'preVote' && (lastTerm -"],
  },
  'raft-loops': {
    'restarts its timer at each higher term': [outdated, "storage.set('ballot', (ballot = { term, vote }))", '{ postpone(); $& }'],
    'commits an entry of an earlier term by counting copies': [fourTerms, 'termOf(end) === led && ', ''],
    'stores the truncated log, and then the entries': [
      three,
      'log.splice(start + same, log.length, ...entries.slice(same))',
      "log.length = start; storage.set('log', log); log.push(...entries)",
    ],
    "stores a leader's entries in batches, 5 ms later": [
      three,
      /(log.push\(\[led, command\]\))\s+(.*)/,
      '$1; void sleep(5).then(() => $2)',
    ],
  },
}

/** More mistakes, written from the lab's page without reading its grader. Each comment describes a run that exposes the mistake. */
export const heldOut = {
  'raft-paper': {
    // The logs have 10, 9 and 0 entries, so the leader commits the tenth alone. Then it is replaced.
    'sorts the match indexes as strings': [
      'long logs',
      'const index = matchIndex[from]',
      'const index = [log.length, ...Object.values(matchIndex)].sort()[peers.length / 2]',
      'isMajority(copies) && ',
      '',
    ],
    // The same command is submitted twice in a row.
    'takes a command that equals its last one for a retry': [
      'commands in order',
      'log.push({ term, command })',
      'if (log.at(-1)?.term === term && log.at(-1).command === command) return true; $&',
    ],
    // Figure 8 of the Raft paper, with a command submitted just before the old entry is acknowledged.
    'checks the term of its last entry before it commits': [fourTerms, 'termAt(index) === term', 'termAt(log.length) === term'],
    // Of five servers, only b gets an entry from leader a. The next leader, c, commits another entry at that index, and then reaches b.
    'commits what an earlier leader has matched': [
      'servers catch up',
      'let timer',
      '$&; let matched = 0',
      'announce(term, from)',
      '$&; commitTo(Math.min(commit, matched, log.length))',
      'const match = previous + entries.length',
      '$&; matched = match',
    ],
  },
  'raft-loops': {
    // Leader a commits eight entries and has an uncommitted ninth. After two more terms, a is sent the first eight entries again.
    'sends eight entries at once, and commits to the end of its log': [
      'long logs',
      '[follower.start, log.length]',
      '[follower.start, Math.min(log.length, follower.start + 8)]',
      'log.slice(start)',
      'log.slice(start, end)',
      'commit, start + entries.length',
      'commit, log.length',
    ],
  },
}
