// Read primary-backup.md, and check your work with: troupe study grade primary-backup.mjs
// api.md describes what this code can call. To cancel a timer: const timer = after(ms, run); timer.cancel()
export const lab = 'primary-backup'

/** The clients are named c1 and c2, and never crash. Each gets one request at a time. */
export function client({ actor }) {
  let primary
  let resolve
  return {
    /** `view` is { number, primary, backup }. */
    view(view) {
      primary = view.primary
    },
    /** `operation` is { append: 'a' }, or {} to read. Resolves with the text after the operation. */
    request(operation) {
      actor(primary).cast('execute', { operation })
      return new Promise((done) => (resolve = done))
    },
    reply({ text }) {
      resolve?.(text)
    },
  }
}

/** The servers are named s1, s2 and s3. One that fails never comes back. */
export function server({ actor, expose }) {
  const state = { view: null, text: '' }
  expose(() => state)
  return {
    /** On the view's primary, this must not return until the backup could take over. It may return a promise. */
    view(view) {
      state.view = view
    },
    execute({ operation }, from) {
      state.text += operation.append ?? ''
      actor(from).cast('reply', { text: state.text })
    },
  }
}
