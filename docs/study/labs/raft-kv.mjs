// Read raft-kv.md, and check your work with: troupe study grade raft-kv.mjs
// api.md describes what this code can call. To cancel a timer: const timer = after(ms, run); timer.cancel()
export const lab = 'raft-kv'

/** Replace this with your function of raft-log.mjs. */
export function raft({ name }, { announce, apply }) {
  announce(1, name)
  return {
    submit(command) {
      apply(command)
      return true
    },
  }
}

/** A server is one actor with your Raft inside. It runs again after each crash. */
export function server(context, { peers, announce }) {
  const values = new Map()
  function apply({ from, type, key, value }) {
    if (type === 'put') values.set(key, value)
    context.actor(from).cast('result', { value: values.get(key) ?? '' })
  }
  const node = raft(context, { peers, announce, apply })
  return {
    ...node,
    execute(operation, from) {
      node.submit({ ...operation, from })
    },
  }
}

/** A client never crashes, and gets one request at a time. `servers` has the servers' names. */
export function client({ actor }, { servers }) {
  let resolve
  return {
    /** Takes `{ type, key, value }`, and resolves with the key's value after the operation. */
    request(operation) {
      actor(servers[0]).cast('execute', operation)
      return new Promise((done) => (resolve = done))
    },
    result({ value }) {
      resolve(value)
    },
  }
}
