/**
 * Wrong optimisations of the shards lab's solutions, which the grader must fail with a message that matches `failures`.
 *
 * `wrong` maps the name of a correct solution in test/study/solutions to its mistakes. Each mistake is `[test, from, to, from, to, …]`: the
 * lab's test to try first, and then pairs of arguments for String.replace() on the solution's text. See test/support/labs.ts.
 */
export const failures = /not linearizable|^Ownership|did not return within/

export const wrong = {
  shards: {
    'leaves the table of requests behind': [
      'lost messages',
      '{ ...data, epoch: data.epoch + 1 }',
      '{ ...data, last: {}, epoch: data.epoch + 1 }',
    ],
    'reads from a shard until its transfer is acknowledged': [
      'overlapping moves',
      'if (!data) return',
      "if (!data) return !append && state.outbox[shard] && actor(from).cast('reply', { number, text: state.outbox[shard].text })",
    ],
    'installs any shard that it lacks': ['late and repeated messages', 'epoch > (state.installed[shard] ?? 0)', '!state.held[shard]'],
    'takes any acknowledgement for a shard': ['late and repeated messages', 'state.outbox[shard]?.epoch !== epoch', '!state.outbox[shard]'],
    'acknowledges a shard before it stores it': [
      'there and back, systematically',
      'const { epoch } = data',
      "$&; other.cast('installed', { shard, epoch })",
    ],
    'never moves a shard': ['one move at a time', 'owners = config.owners', '', 'state.configs[number] = owners', ''],
    'stops sending a shard after 20 tries': [
      'a stalled move',
      "other.cast('install', { shard, data })",
      'if ((tries[shard + data.epoch] = (tries[shard + data.epoch] ?? 0) + 1) <= 20) $&',
      'let retry',
      'const tries = {}; $&',
    ],
    'moves only the latest reply with a shard': [
      'lost messages',
      'data.last[from] = {',
      'data.latest = from; $&',
      '{ ...data, epoch: data.epoch + 1 }',
      '{ ...data, last: data.latest ? { [data.latest]: data.last[data.latest] } : {}, epoch: data.epoch + 1 }',
    ],
    'takes one acknowledgement for all shards of a move': [
      'lost messages',
      'delete state.outbox[shard]',
      'for (const one in state.outbox) if (state.outbox[one].epoch === epoch) delete state.outbox[one]',
    ],
    'takes back an unacknowledged shard that is to return': [
      'overlapping moves',
      'state.configs[number] = owners',
      `$&
      for (const [shard, data] of Object.entries(state.outbox))
        if (owners[shard] === name && number === data.epoch + 1 && !(state.installed[shard] >= number)) {
          state.held[shard] = structuredClone({ ...data, epoch: number })
          state.installed[shard] = number
        }`,
    ],
    'stores a configuration only when a shard leaves or arrives': [
      'groups crash',
      'save()\n    if (leaves)',
      'if (leaves || arrives) $&',
      'function advance()',
      'function advance(arrives)',
      /(= data\s+advance)\(\)/,
      '$1(true)',
    ],
    'takes a shard back that is unacknowledged for a minute': [
      'long outages and very old copies',
      'leaves = true',
      '$&; const sent = state.outbox[shard]; after(60_000, () => { if (state.outbox[shard] === sent) state.held[shard] ??= data })',
    ],
  },
  'shards-pull': {
    'skips to the latest configuration': ['overlapping moves', 'state.queue.shift()', 'state.queue.splice(0).at(-1)'],
    'overwrites its table of requests': ['lost messages', 'if (entry.number > (state.last[client]?.number ?? 0))', ''],
    'serves nothing during a move': ['a stalled move', '&& !state.missing.includes(shard)', '&& state.missing.length === 0'],
    'takes any copy of a missing shard': ['late and repeated messages', 'number !== state.config.number || ', ''],
    'frees a frozen shard three configurations later': [
      'a stalled move',
      'state.config = next',
      '$&; for (const shard in state.frozen) if (state.frozen[shard].number <= next.number - 3) delete state.frozen[shard]',
    ],
    'sends only the requests that are new since its last transfer': [
      'lost messages',
      'last: state.last })',
      'last: Object.fromEntries(Object.entries(state.last).filter(([client, entry]) => sent[client] !== entry)) }); sent = { ...state.last }',
      'const save',
      'let sent = {}; $&',
    ],
    'sends the table of requests only with the first shard of a move': [
      'lost messages',
      'last: state.last }',
      'last: Object.keys(state.frozen).find((one) => state.frozen[one].number === number) === shard ? state.last : {} }',
    ],
  },
  'shards-token': {
    'looks for a repeat only in the last two entries': ['overlapping moves', 'token.log.some', 'token.log.slice(-2).some'],
    'merges a log of 25 entries into one': [
      'a crash in a long run',
      /actor\(from\).*/,
      "if (token.log.length >= 25) storage.set(shard, { ...token, log: [{ append: token.log.map((one) => one.append).join('') }] }); $&",
    ],
  },
}

/** More mistakes, written from the lab's page without reading its grader. Each comment describes a run that exposes the mistake. */
export const heldOut = {
  shards: {
    // A copy of a transfer arrives six seconds late, after an append.
    'forgets a transfer after five seconds': [
      'long outages and very old copies',
      'state.installed[shard] = epoch',
      '$&; after(5000, () => state.installed[shard] === epoch && delete state.installed[shard])',
    ],
    // A shard moves and is appended to. Its owner crashes, and then returns it.
    'returns an unchanged shard without its text, and tracks changes in memory': [
      'groups crash',
      'let retry',
      'const changed = new Set(); $&',
      'data.text += append',
      '$&; changed.add(shard)',
      'delete state.held[shard]',
      '$&; state[shard] = data.text; if (!changed.delete(shard) && state.installed[shard]) delete state.outbox[shard].text',
      'state.held[shard] = data',
      'data.text ??= state[shard]; $&',
    ],
    // A shard arrives six configurations late, and should have left again.
    'keeps five configurations': ['a stalled move', 'state.configs[number] = owners', '$&; delete state.configs[number - 5]'],
  },
  'shards-pull': {
    // A shard moves and is appended to. Then the link on which it should move back is cut for three seconds, while a client reads.
    'reads its old copy of a shard that is three seconds overdue': [
      'long outages and very old copies',
      'every(250, pull)',
      'let waited = 0; every(250, () => { waited = state.missing.length > 0 ? waited + 250 : 0; pull() })',
      'if (!serves(shard))',
      "if (!append && waited >= 3000 && state.missing.includes(shard) && state.frozen[shard]) actor(from).cast('reply', { number, text: state.frozen[shard].text }); $&",
    ],
  },
}
