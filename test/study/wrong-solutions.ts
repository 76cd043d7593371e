/** Mistakes that mutate.ts does not make, as edits of the files in solutions/. Each names a test that must catch it. */
export const wrongSolutions = {
  'exactly-once': {
    'never retries': ['lost messages', 'every(200, send)', 'every(200, () => {})'],
    'gives up after five tries': [
      'lost messages',
      'const timer = every(200, send)',
      'let left = 4; const timer = every(200, () => left-- > 0 && send())',
    ],
    'compares numbers as text': [
      'lost messages',
      'number > (state.last[from]?.number ?? 0)',
      'String(number) > String(state.last[from]?.number ?? 0)',
    ],
    'stores only the text': ['server crashes', "storage.set('state', state)", "storage.set('state', { ...state, last: {} })"],
    'stores only one client': [
      'server crashes',
      "storage.set('state', state)",
      "storage.set('state', { ...state, last: { [from]: state.last[from] } })",
    ],
    'stores the text and the request separately': [
      'server crashes',
      'state.last[from] = {',
      "storage.set('state', state); state.last[from] = {",
    ],
    'repeats a reply with the current text': [
      'all faults',
      "'reply', state.last[from]",
      "'reply', { ...state.last[from], text: state.text }",
    ],
    'uses a call': ['two clients on a reliable network', ".cast('execute'", ".call('execute'"],
  },
  'exactly-once-log': {
    'replies before it stores': ['server crashes', 'if (append) storage', "actor(from).cast('answer', entry); $&"],
    'takes any answer': ['late and repeated messages', 'pending.get(answer.id)', '[...pending.values()].at(-1)'],
    'checks only the last two entries': ['late and repeated messages', 'log.find', 'log.slice(-2).find'],
    'remembers five requests': ['late and repeated messages', '[...log, entry]', '[...log, entry].slice(-5)'],
  },
  'primary-backup': {
    'replies before the backup has the write': ['the primary fails', '      await replicate()', 'replicate()'],
    'does not replicate the last requests': ['the primary fails', '{ number, state })', '{ number, state: { ...state, last: {} } })'],
    'answers a repeat at once': [
      'the primary fails',
      'if (number > (',
      "if (number === state.last[from]?.number) return actor(from).cast('reply', state.last[from]); $&",
    ],
    'gives up on its backup': ['the primary fails', '      await replicate()', 'await Promise.race([replicate(), sleep(900)])'],
    'does not wait for the transfer': ['two primaries fail in turn', 'name) await replicate()', 'name) replicate()'],
    'reads locally': ['a replaced primary keeps running', '      await replicate()', 'if (operation.append) await replicate()'],
  },
  'primary-backup-forwarding': {
    'reads confirmed data locally': [
      'a replaced primary keeps running',
      'forward({ request },',
      "if (!request.append) actor(from).cast('result', { id: request.id, text: data.text }); else $&",
    ],
    'installs a repeated transfer': ['the primary fails', 'if (installed < view.number)', ''],
    'takes any acknowledgement': ['the primary fails', 'serial !== queue[0]?.message.serial', '!queue[0]'],
    'forwards operations concurrently': [
      'the primary fails',
      '=== 1) pump()',
      "$&; else if (queue[0].message.request) actor(view.backup).cast('forward', queue.at(-1).message)",
    ],
    'acknowledges a replaced primary': ['a replaced primary keeps running', 'message.view !== view.number', 'message.view > view.number'],
    'applies before forwarding, and answers a repeat at once': [
      'the primary fails',
      'forward({ request },',
      "if (request.id in data.results) return actor(from).cast('result', { id: request.id, text: apply(request) }); apply(request); $&",
    ],
    'transfers only the text': ['all faults', 'forward({ data }', 'forward({ data: { ...data, results: {} } }'],
  },
  paxos: {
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
  },
}
