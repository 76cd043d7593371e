/** Mistakes that students make, as edits of the correct solutions. Each names a test that must catch it. */
export const wrongSolutions = {
  'exactly-once': {
    'never retries': ['lost messages', 'every(200, send)', 'every(200, () => {})'],
    'executes repeats': ['lost messages', 'number > (state.last[from]?.number ?? 0)', 'true'],
    'recognizes only the last request': [
      'late and repeated messages',
      'number > (state.last[from]?.number ?? 0)',
      'number !== state.last[from]?.number',
    ],
    'takes any reply': ['late and repeated messages', 'reply.number === number', 'true'],
    'stores only the text': ['server crashes', "storage.set('state', state)", "storage.set('state', { ...state, last: {} })"],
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
  'primary-backup': {
    'replies before the backup has the write': [
      'the primary fails',
      '      await replicate()\n      actor(from)',
      '      replicate()\n      actor(from)',
    ],
    'does not replicate the last requests': ['the primary fails', '{ number, state })', '{ number, state: { ...state, last: {} } })'],
    'reads locally': [
      'a replaced primary keeps running',
      '      await replicate()\n      actor(from)',
      '      if (operation.append) await replicate()\n      actor(from)',
    ],
    'lets the backup follow an old primary': ['a replaced primary keeps running', 'if (copy.number !== view.number) return', ''],
    'lets an old copy replace a newer one': ['all faults', 'if (copy.state.version > state.version) state', 'state'],
  },
  paxos: {
    'ignores accepted values': ['one proposer after another', 'accepted && accepted.ballot > round.highest', 'false'],
    'waits for every acceptor': [
      'a different acceptor is unreachable each time',
      'round.votes.add(from).size === 2',
      'round.votes.add(from).size === 3',
    ],
    'breaks its promise': ['competing proposers', 'if (proposal.ballot < promised) return', ''],
    'adopts the first accepted value': ['competing proposers', 'accepted.ballot > round.highest', 'round.highest === 0'],
    'counts a repeated vote twice': ['repeated messages', 'round.votes.add(from)', 'round.votes.add({})'],
    'counts a repeated promise twice': ['repeated messages', 'round.promises.add(from)', 'round.promises.add({})'],
    'counts a vote for an old ballot': ['lost and late messages', 'vote.ballot === ballot && ', ''],
    'forgets its promise': ['acceptors crash', "      storage.set('state', { promised, accepted })\n", ''],
    'forgets what it accepted': ['acceptors crash', '{ promised, accepted: proposal }', '{ promised }'],
  },
}
