export const lab = 'primary-backup'

export function client({ actor, every }) {
  let primary
  let number = 0
  let finish
  return {
    view(view) {
      primary = view.primary
    },
    request(operation) {
      const request = { operation, number: ++number }
      const send = () => actor(primary).cast('execute', request)
      const timer = every(300, send)
      send()
      return new Promise((resolve) => (finish = resolve)).finally(() => timer.cancel())
    },
    reply(reply) {
      if (reply.number === number) finish(reply.text)
    },
  }
}

export function server({ name, actor, sleep, expose }) {
  let view = { number: 0 }
  let state = { version: 0, text: '', last: {} }
  let waiting = []
  expose(() => ({ view: view.number, ...state }))
  async function replicate() {
    if (!view.backup) return
    const { number, backup } = view
    const wait = { version: state.version, number }
    const done = new Promise((resolve) => waiting.push(Object.assign(wait, { resolve })))
    while (waiting.includes(wait) && view.number === number) {
      actor(backup).cast('copy', { number, state })
      await Promise.race([done, sleep(300)])
    }
    await done
  }
  return {
    async view(next) {
      view = next
      if (view.primary === name) await replicate()
    },
    async execute({ operation, number }, from) {
      if (view.primary !== name) return
      if (number > (state.last[from]?.number ?? 0)) {
        state.version++
        state.text += operation.append ?? ''
        state.last[from] = { number, text: state.text }
      }
      const reply = state.last[from]
      await replicate()
      actor(from).cast('reply', reply)
    },
    copy(copy, from) {
      if (copy.number !== view.number) return
      if (copy.state.version > state.version) state = copy.state
      actor(from).cast('copied', { number: copy.number, version: copy.state.version })
    },
    copied({ number, version }) {
      const isDone = (wait) => wait.number === number && wait.version <= version
      for (const wait of waiting.filter(isDone)) wait.resolve()
      waiting = waiting.filter((wait) => !isDone(wait))
    },
  }
}
