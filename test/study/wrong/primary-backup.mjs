// Wrong solutions of the primary-backup lab, which the grader must fail with a message that matches `failures`. The mistakes whose names
// start with "to save" are optimisations.
//
// `wrong` maps the name of a correct solution in test/study/solutions to its mistakes. Each mistake is `[test, from, to, from, to, …]`: the
// lab's test to try first, and then pairs of arguments for String.replace() on the solution's text. See test/support/labs.ts.
export const failures = /not linearizable|did not return within/

export const wrong = {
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
    "to save bytes, copies only the sender's last request": [
      'a replaced primary keeps running',
      'function replicate()',
      'function replicate(client)',
      '      await replicate()',
      'await replicate(from)',
      '{ number, state })',
      '{ number, state: client && isWhole ? { ...state, last: { [client]: state.last[client] } } : state })',
      'let waiting = []',
      '$&, isWhole = false',
      'const isDone',
      'isWhole = true; $&',
      'state = copy.state',
      'state = { ...copy.state, last: { ...state.last, ...copy.state.last } }',
    ],
    "to save retries, takes the old primary's copies until its own first request": [
      'a replaced primary keeps running',
      'let waiting = []',
      '$&, hasServed = false',
      'if (number > (',
      'hasServed = true; $&',
      'copy.number !== view.number',
      '$& && (hasServed || copy.number !== view.number - 1)',
    ],
    'to save time, replies without its backup after five seconds': [
      'a long outage',
      '      await replicate()',
      'await Promise.race([replicate(), sleep(5000)])',
    ],
    'to save time, ends a transfer after a minute': [
      'a long outage',
      'name) await replicate()',
      'name) await Promise.race([replicate(), sleep(60_000)])',
    ],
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
    'to save space, remembers the last six results': [
      'two primaries fail in turn',
      '(data.results[id] ??= data.text += append)',
      '{ const text = $&; data.results = Object.fromEntries(Object.entries(data.results).slice(-6)); return text }',
    ],
  },
  'primary-backup-log': {
    'to save a message, lets a read join the round in flight': [
      'any operation at any time',
      'confirm(answer)',
      'if (!append && waiting.length > 0) waiting.push({ round, done: answer }); else $&',
    ],
    'to save a message, lets a read join the round of another read': [
      'any operation at any time',
      'confirm(answer)',
      'answer.reads = !append; if (!append && waiting.at(-1)?.done.reads) waiting.push({ round, done: answer }); else $&',
    ],
    'to save a message, reads on a lease of 50 ms': [
      'any operation at any time',
      'actor, after }) {',
      'actor, after, now }) { let leased = 0',
      'stored(ack) {',
      '$& leased = now() + 50',
      'confirm(answer)',
      'if (!append && shipped === log.length && now() < leased) answer(); else $&',
    ],
    'to save bytes, confirms by the length of the log': [
      'any operation at any time',
      'round: ++round',
      'round: log.length',
      '<= ack.round',
      '<= ack.length',
    ],
    'to save time, reads locally while a new primary transfers its state': [
      'systematic search of longer runs',
      'confirm(answer)',
      'if (!append && view.number > 1 && waiting[0]?.round === 1) answer(); else $&',
    ],
    'to save space, builds the text of a read only when it answers': [
      'the primary fails',
      '{ id, text })',
      '{ id, text: append ? text : textOf(log) })',
    ],
    'to save bytes, confirms a read with an empty round': [
      'the primary fails',
      'function ship()',
      'function ship(isRead)',
      'entries: log.slice(shipped)',
      'entries: isRead === true ? [] : log.slice(shipped)',
      'function confirm(done)',
      'function confirm(done, isRead)',
      '    ship()',
      'ship(isRead)',
      'confirm(answer)',
      'confirm(answer, !append)',
    ],
  },
}

/** More mistakes, written from the lab's page without reading its grader. Each comment describes a run that exposes the mistake. */
export const heldOut = {
  'primary-backup': {
    // Server s3 gets a copy that s2 missed. Then s2 uses the same version number for another append, and fails.
    'to save time, keeps the idle server warm': [
      'a replaced primary keeps running',
      "actor(backup).cast('copy', { number, state })",
      "$&; if (number === 1) actor('s3').cast('copy', { number, state })",
      "actor(from).cast('copied'",
      'if (view.backup === name) $&',
    ],
  },
  'primary-backup-forwarding': {
    // A client repeats a read while s3 is the backup of view 2 but has not yet received the state.
    'to save time, repeats a read at the backup': [
      'the primary fails',
      'every(400, send)',
      "every(400, () => { send(); if (current?.request.append === '' && view.backup) actor(view.backup).cast('peek', current.request) })",
      'forwarded(serial) {',
      "peek({ id }, from) { if (view.backup === name) actor(from).cast('result', { id, text: data.text }) }, $&",
    ],
    // s1 and a client get view 2 three seconds late, and the other client appends at s2.
    'to save time, reads locally if no view has come for two seconds': [
      'a long outage',
      'server({ name,',
      '$& after,',
      'forward({ request },',
      "if (!request.append) after(2000, () => view.primary === name && actor(from).cast('result', { id: request.id, text: data.text })); $&",
    ],
  },
  'primary-backup-log': {
    // s1 fails after nine appends. Then s2 fails as soon as its view handler has returned.
    'to save bytes, ships at most eight entries in a round': [
      'two primaries fail in turn',
      'log.slice(shipped)',
      'log.slice(shipped, shipped + 8)',
    ],
  },
}
