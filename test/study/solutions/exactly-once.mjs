export const lab = 'exactly-once'

export function client({ actor, every }) {
  let number = 0
  let finish
  return {
    request(operation) {
      const request = { operation, number: ++number }
      const send = () => actor('server').cast('execute', request)
      const timer = every(200, send)
      send()
      return new Promise((resolve) => (finish = resolve)).finally(() => timer.cancel())
    },
    reply(reply) {
      if (reply.number === number) finish(reply.text)
    },
  }
}

export function server({ actor, storage }) {
  const state = storage.get('state') ?? { text: '', last: {} }
  return {
    execute({ operation, number }, from) {
      if (number > (state.last[from]?.number ?? 0)) {
        state.text += operation.append ?? ''
        state.last[from] = { number, text: state.text }
        storage.set('state', state)
      }
      actor(from).cast('reply', state.last[from])
    },
  }
}
