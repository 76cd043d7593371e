/**
 * Wrong solutions of the raft-kv lab, which the grader must fail with a message that matches `failures`.
 *
 * `wrong` maps the name of a correct solution in test/study/solutions to its mistakes. Each mistake is `[test, from, to, from, to, …]`: the
 * lab's test to try first, and then pairs of arguments for String.replace() on the solution's text. See test/support/labs.ts.
 */
export const failures = /not linearizable|did not return within|^Invariant/

const [change, three, five] = ['every change of leader', 'short terms of three servers', 'short terms of five servers']
const isNew = 'id > (sessions.get(from)?.id ?? 0)'

export const wrong = {
  'raft-polling': {
    'reads at the leader without the log': [
      change,
      'const command =',
      "if (order.type === 'get' && leader() === context.name) return context.actor(order.client).cast('answer', { ...order, value: values.get(order.key) ?? '' }); $&",
    ],
  },
  'raft-paper': {
    'filters repeated requests only before the log': [
      change,
      isNew,
      'true',
      'if (node.submit(',
      'if (request.id <= sessions.get(from)?.id) respond(from, request.id, sessions.get(from).result); else $&',
    ],
    'repeats a put, since it is idempotent': [change, isNew, "type === 'put' || $&"],
    'compares a request only with the last one': [three, isNew, 'id !== sessions.get(from)?.id'],
    'answers a repeated request with the current value': [change, 'id, sessions.get(from).result)', "id, values.get(key) ?? '')"],
    'takes any reply for the current one': [three, 'if (reply.id === id) ', ''],
    'commits an entry of an earlier term by counting copies': ['every sequence of four terms', ' && termAt(index) === term', ''],
    'answers a put as soon as it is in its own log': [
      change,
      'waiting.set(from, request.id)',
      "request.type === 'put' ? respond(from, request.id, request.value) : $&",
    ],
    'forgets a session after an idle minute': [
      'lost requests and replies',
      'if (id > (',
      'if (context.now() - sessions.get(from)?.at > 60_000) sessions.delete(from); $&',
      '{ id, result:',
      '{ id, at: context.now(), result:',
    ],
    'answers waiting reads at the next commit': [
      change,
      'const waiting =',
      'const reads = []; $&',
      'if (waiting.get(from) !== id) return',
      "for (const read of reads.splice(0)) respond(read.from, read.id, values.get(read.key) ?? ''); $&",
      'waiting.set(from, request.id)',
      "{ $&; if (request.type === 'get') reads.push({ ...request, from }) }",
    ],
  },
  'raft-pre-vote': {
    'reads under a lease': [
      change,
      'this.reads.push(',
      'if (this.heard.size >= this.quorum && this.log[this.commit].term === this.term) { run(); return true }; $&',
    ],
    'lets a read join a confirmation that is under way': [change, 'round: ++this.round', 'round: this.reads[0]?.round ?? ++this.round'],
    'reads before it has committed in its term': [change, 'if (this.log[this.commit].term !== this.term) return', ''],
    'confirms a read with one follower': [five, "<= this.agreed('round')", '<= round'],
    // Modelled on etcd-io/etcd#20418.
    'identifies a confirmation by its request, which may be repeated': [
      change,
      'read(run) {',
      'read(run, id) {',
      'round: ++this.round',
      'round: (this.round = id)',
      'progress.round = Math.max(progress.round, round)',
      '',
      /while \(this.reads\[0\].*/,
      'const at = this.reads.findIndex((read) => read.round === round); if (at >= 0 && (this.reads[at].acks ??= new Set()).add(from).size >= this.quorum - 1) for (const read of this.reads.splice(0, at + 1)) read.run()',
      '(run) => flush(replica.read(run))',
      '(run, id) => flush(replica.read(run, id))',
      "data[key] ?? '' }))",
      "data[key] ?? '' }), id)",
    ],
    'takes a redirect as proof that the request had no effect': [
      three,
      'if (redirect) return',
      "if (redirect) pending.operation.id += '+'; $&",
    ],
    'skips a put that would change nothing': [
      change,
      'const isLeader =',
      "if (type === 'put' && data[key] === operation.value) return reply(id, { value: data[key] }); $&",
    ],
    'keeps only the last eight results': [
      'lost requests and replies',
      'if (asked.delete(id))',
      'if (results.size > 8) results.delete(results.keys().next().value); $&',
    ],
  },
  'raft-loops': {
    'stores its data without the sessions': [change, "set('store', { data, latest })", "set('store', { data, latest: {} })"],
    'submits each request only once': [
      three,
      'const respond =',
      'const seen = {}; $&',
      'else submit([from, number, type, key, value])',
      'else if (seen[from] !== number && submit([from, number, type, key, value])) seen[from] = number',
    ],
  },
}

/** More mistakes, written from the lab's page without reading its grader. Each comment describes a run that exposes the mistake. */
export const heldOut = {
  'raft-paper': {
    // The next leader commits another request at the index for which a client waits.
    'answers the client that waits for an index, whatever is applied there': [
      change,
      'return true',
      'return command.from ? log.length : true',
      'apply(log[commitIndex++].command)',
      'apply(log[commitIndex++].command, commitIndex)',
      'key, value }) {',
      'key, value }, index) {',
      /if \(waiting.get\(from\) !== id\)[\s\S]*?result\)/,
      'if (waiting.has(index)) respond(...waiting.get(index), sessions.get(from).result)',
      /if \(node.submit.*/,
      'waiting.set(node.submit({ ...request, from }), [from, request.id])',
    ],
    // A client makes ten requests.
    'compares the numbers of requests as strings': [
      'lost requests and replies',
      isNew,
      "String(id) > String(sessions.get(from)?.id ?? '')",
    ],
    // A put of '' follows another write.
    'takes an operation with an empty value for a read': ['three clients', "if (type !== 'get')", 'if (value)'],
  },
  'raft-pre-vote': {
    // A read reaches a new leader that has not yet applied the last write.
    'looks up the value first, and confirms afterwards': [
      change,
      'const isLeader =',
      "const value = data[key] ?? ''; $&",
      "{ value: data[key] ?? '' }",
      '{ value }',
    ],
  },
  'raft-loops': {
    // A server crashes between the stores of an append, repeats it, and answers a later request.
    'stores its data, and then the sessions': [
      three,
      "storage.get('store') ?? { data: {}, latest: {} }",
      "{ data: storage.get('data') ?? {}, latest: storage.get('latest') ?? {} }",
      "storage.set('store', { data, latest })",
      "storage.set('data', data); storage.set('latest', latest)",
    ],
  },
}
