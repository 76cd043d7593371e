// A correct solution in which the server commits in batches, and resends each result until its client confirms it. The timers never stop.
export const lab = 'exactly-once'

export function client({ actor, every }) {
  let [count, open] = [0, undefined]
  const send = () => open && actor('server').cast('submit', { id: count, append: open.append })
  every(350, send)
  return {
    request: ({ append = '' }) =>
      new Promise((resolve) => {
        count++
        open = { append, resolve }
        send()
      }),
    result({ id, text }) {
      actor('server').cast('confirm', id)
      if (id !== count || !open) return
      open.resolve(text)
      open = undefined
    },
  }
}

export function server({ actor, after, every, storage }) {
  const state = storage.get('state') ?? { text: '', done: {}, results: {} }
  const batch = []
  function publish() {
    for (const [name, result] of Object.entries(state.results)) actor(name).cast('result', result)
  }
  function commit() {
    for (const { id, append, from } of batch.splice(0)) {
      if (id <= state.done[from]) continue
      state.done[from] = id
      state.text += append
      state.results[from] = { id, text: state.text }
    }
    storage.set('state', state)
    publish()
  }
  every(500, publish)
  return {
    submit(request, from) {
      if (batch.push({ ...request, from }) === 1) after(20, commit)
    },
    confirm(id, from) {
      if (state.results[from]?.id === id) delete state.results[from]
    },
  }
}
