// A correct solution in which the primary sends the end of its log in numbered rounds, without waiting between them. Reads are not logged.
// The client doubles its delay after each retry.
export const lab = 'primary-backup'

export function client({ name, actor, sleep }) {
  let [primary, count] = [undefined, 0]
  const pending = new Map()
  return {
    view: (view) => void (primary = view.primary),
    async request({ append }) {
      const id = `${name}/${++count}`
      const answered = new Promise((resolve) => pending.set(id, resolve))
      for (let pause = 150; ; pause *= 2) {
        actor(primary).cast('run', { id, append })
        const answer = await Promise.race([answered, sleep(pause)])
        if (answer) return answer.text
      }
    },
    answer: (answer) => pending.get(answer.id)?.(answer),
  }
}

export function server({ name, actor, after }) {
  let [view, shipped, round, waiting, timer] = [{}, 0, 0, [], undefined]
  const log = []
  const textOf = (entries) => entries.map(({ append }) => append).join('')
  function ship() {
    timer?.cancel()
    if (waiting.length === 0) return
    actor(view.backup).cast('entries', { view: view.number, round, start: shipped, entries: log.slice(shipped) })
    timer = after(200, ship)
  }
  function confirm(done) {
    if (!view.backup) return done()
    waiting.push({ round: ++round, done })
    ship()
  }
  return {
    async view(next) {
      view = next
      waiting = []
      if (view.primary === name) await new Promise(confirm)
    },
    run({ id, append }, from) {
      if (view.primary !== name) return
      if (append && !log.some((entry) => entry.id === id)) log.push({ id, append })
      const text = textOf(append ? log.slice(0, log.findIndex((entry) => entry.id === id) + 1) : log)
      const answer = () => actor(from).cast('answer', { id, text })
      confirm(answer)
    },
    entries(message, from) {
      if (message.view !== view.number) return
      log.push(...message.entries.slice(log.length - message.start))
      actor(from).cast('stored', { round: message.round, length: log.length })
    },
    stored(ack) {
      shipped = Math.max(shipped, ack.length)
      while (waiting[0]?.round <= ack.round) waiting.shift().done()
    },
  }
}
