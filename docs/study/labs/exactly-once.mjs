// Read exactly-once.md, and check your work with: troupe study grade exactly-once.mjs
// api.md describes what this code can call. To cancel a timer: const timer = after(ms, run); timer.cancel()
export const lab = 'exactly-once'

/** The clients are named c1 and c2, and never crash. Each gets one request at a time. */
export function client({ actor, expose }) {
  let resolve
  expose(() => ({ waiting: resolve !== undefined }))
  return {
    /** `operation` is { append: 'a' }, or {} to read. Resolves with the server's text after the operation. */
    request(operation) {
      actor('server').cast('execute', { operation })
      return new Promise((done) => (resolve = done))
    },
    reply({ text }) {
      resolve?.(text)
      resolve = undefined
    },
  }
}

/** Runs again after each crash. Only `context.storage` survives. */
export function server({ actor, expose }) {
  let text = ''
  expose(() => ({ text }))
  return {
    execute({ operation }, from) {
      text += operation.append ?? ''
      actor(from).cast('reply', { text })
    },
  }
}
