// Another design: the primary forwards one operation at a time and applies it after the backup. The timers never stop.
export const lab = 'primary-backup'

export function client({ name, actor, every }) {
  let [view, current, count] = [undefined, undefined, 0]
  const send = () => current && actor(view.primary).cast('submit', current.request)
  every(400, send)
  return {
    view(next) {
      view = next
      send()
    },
    request: ({ append = '' }) =>
      new Promise((resolve) => {
        current = { resolve, request: { id: `${name}/${++count}`, append } }
        send()
      }),
    result({ id, text }) {
      if (id !== current?.request.id) return
      current.resolve(text)
      current = undefined
    },
  }
}

export function server({ name, actor, every }) {
  let [view, data, sent, installed] = [{}, { text: '', results: {} }, 0, 0]
  const queue = []
  const apply = ({ id, append }) => (data.results[id] ??= data.text += append)
  function pump() {
    while (queue.length > 0 && !view.backup) queue.shift().done()
    if (queue.length > 0) actor(view.backup).cast('forward', queue[0].message)
  }
  function forward(content, done) {
    if (queue.push({ message: { ...content, view: view.number, serial: ++sent }, done }) === 1) pump()
  }
  every(250, pump)
  return {
    async view(next) {
      view = next
      queue.length = 0
      if (view.primary === name) await new Promise((resolve) => forward({ data }, resolve))
    },
    submit(request, from) {
      if (view.primary !== name) return
      forward({ request }, () => actor(from).cast('result', { id: request.id, text: apply(request) }))
    },
    forward(message, from) {
      if (message.view !== view.number) return
      if (message.request) apply(message.request)
      else if (installed < view.number) [data, installed] = [message.data, view.number]
      actor(from).cast('forwarded', message.serial)
    },
    forwarded(serial) {
      if (serial !== queue[0]?.message.serial) return
      queue.shift().done()
      pump()
    },
  }
}
