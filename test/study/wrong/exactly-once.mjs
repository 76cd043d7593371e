// Wrong solutions of the exactly-once lab, which the grader must fail with a message that matches `failures`. The mistakes whose names
// start with "to save" are optimisations.
//
// `wrong` maps the name of a correct solution in test/study/solutions to its mistakes. Each mistake is `[test, from, to, from, to, …]`: the
// lab's test to try first, and then pairs of arguments for String.replace() on the solution's text. See test/support/labs.ts.
export const failures = /not linearizable|did not return within|does not allow call/

export const wrong = {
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
    'to save bytes, numbers requests with four bits': [
      'very old copies',
      'number: ++number',
      'number: (number = (number + 1) % 16)',
      'number > (state.last[from]?.number ?? 0)',
      'number === ((state.last[from]?.number ?? 0) + 1) % 16',
    ],
    'to save bytes, replies with what the client has not seen': [
      'late and repeated messages',
      'let finish',
      "$&, seen = ''",
      'finish(reply.text)',
      'finish((seen += reply.text))',
      '{ number, text: state.text }',
      '{ number, end: state.text.length, text: state.text.slice(state.last[from]?.end) }',
    ],
    'to save space, keeps results only in memory': [
      'server crashes',
      'const state =',
      'const results = {}; $&',
      '{ number, text: state.text }',
      '{ number }; results[from] = state.text',
      "'reply', state.last[from]",
      "'reply', { ...state.last[from], text: results[from] ?? state.text }",
    ],
  },
  'exactly-once-log': {
    'replies before it stores': ['server crashes', 'if (append) storage', "actor(from).cast('answer', entry); $&"],
    'takes any answer': ['late and repeated messages', 'pending.get(answer.id)', '[...pending.values()].at(-1)'],
    'checks only the last two entries': ['late and repeated messages', 'log.find', 'log.slice(-2).find'],
    'remembers five requests': ['late and repeated messages', '[...log, entry]', '[...log, entry].slice(-5)'],
    'to save ids, gives all reads the same one': ['any operation at any time', 'random.uint32()', 'append ? $& : 0'],
    'to save space, empties its log after 64 entries': [
      'a crash in a long run',
      '[...log, entry]',
      'log.length < 64 ? $& : [{ text: entry.text }]',
    ],
    'to save time, takes a new id after nine seconds': [
      'a long outage',
      'const id',
      'let id',
      "actor('server')",
      'if (pause > 9000) pending.set(id + 1, pending.get(id++)); $&',
    ],
  },
  'exactly-once-batches': {
    'to save space, forgets a client that has confirmed': [
      'late and repeated messages',
      'delete state.results[from]',
      '{ $&; delete state.done[from] }',
    ],
    'to save space, forgets a client that is idle for a minute': [
      'very old copies',
      'state.done[from] = id',
      '$&; after(60_000, () => state.done[from] === id && delete state.done[from])',
    ],
    'to save bytes, confirms without a number': ['any operation at any time', 'state.results[from]?.id === id', 'true'],
    'to save time, answers a read with the open batch included': [
      'all faults',
      'if (batch.push(',
      `const fresh = batch.filter((one, i) => !(one.id <= state.done[one.from]) && batch.findIndex((other) => other.from === one.from && other.id === one.id) === i)
      if (!request.append) actor(from).cast('result', { id: request.id, text: state.text + fresh.map((one) => one.append).join('') })
      else $&`,
    ],
    'to save a message, repeats a read from the cache': [
      'any operation at any time',
      'count++',
      'if (!append && cache) return resolve(cache.text); cache = undefined; $&',
      'open.resolve(text)',
      '$&; if (!open.append) cache = { text }',
      'every(350, send)',
      'let cache; $&; every(350, () => (cache = undefined))',
    ],
    'to save messages, stops retrying once the server has queued the request': [
      'server crashes',
      'open && actor',
      'open && !open.isQueued && actor',
      'result({ id, text }) {',
      'queued(id) { if (open && id === count) open.isQueued = true }, $&',
      'if (batch.push(',
      "actor(from).cast('queued', request.id); $&",
    ],
  },
}

/** More mistakes, written from the lab's page without reading its grader. Each comment describes a run that exposes the mistake. */
export const heldOut = {
  'exactly-once': {
    // The server crashes between the two stores of a compaction.
    'to save bytes, stores a log and compacts it after ten entries': [
      'a crash in a long run',
      'last: {} }',
      `$&
      let log = storage.get('log') ?? []
      for (const { append = '', number, from } of log) state.last[from] = { number, text: (state.text += append) }`,
      "storage.set('state', state)",
      "if (log.push({ ...operation, number, from }) > 10) { $&; log = [] } storage.set('log', log)",
    ],
    // A reply is lost, and the server crashes twice before the retry arrives.
    'to save space, drops the stored requests once it has recovered them': [
      'server crashes',
      'last: {} }',
      "$&; if (state.text) storage.set('state', { text: state.text, last: {} })",
    ],
    // One client's replies are lost for two seconds, while the other appends.
    'to save space, frees a result after two seconds': [
      'a long outage',
      'actor, storage }',
      'actor, storage, after }',
      "storage.set('state', state)",
      '$&; const last = state.last[from]; after(2000, () => delete last.text)',
      "'reply', state.last[from]",
      "'reply', { text: state.text, ...state.last[from] }",
    ],
    // During one lease, the server restarts, another client appends, and the client that holds the lease reads.
    'to save messages, grants read leases that it does not store': [
      'any operation at any time',
      'actor, every }) {',
      'actor, every, after }) { let lease',
      'const request =',
      `if (!operation.append && lease?.text !== undefined) return lease.text
      const own = (lease = operation.append ? undefined : {})
      after(300, () => lease === own && (lease = undefined)); $&`,
      'finish(reply.text)',
      '{ if (lease) lease.text = reply.text; $& }',
      'actor, storage }) {',
      'actor, storage, after }) { let leases = 0',
      'state.text +=',
      'if (!operation.append) { leases++; after(301, () => leases--) } else if (leases > 0) return; $&',
    ],
  },
}
