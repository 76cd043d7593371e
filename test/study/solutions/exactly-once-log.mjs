// Another design: random request ids, a stored log, reads that are not logged, and pauses that double.
export const lab = 'exactly-once'

export function client({ actor, sleep, random }) {
  const pending = new Map()
  return {
    async request({ append }) {
      const id = random.uint32()
      const answered = new Promise((resolve) => pending.set(id, resolve))
      for (let pause = 300; ; pause *= 2) {
        actor('server').cast('run', { id, append })
        const answer = await Promise.race([answered, sleep(pause)])
        if (answer) return answer.text
      }
    },
    answer: (answer) => pending.get(answer.id)?.(answer),
  }
}

export function server({ actor, storage }) {
  return {
    run({ id, append }, from) {
      const log = storage.get('log') ?? []
      let entry = log.find((one) => one.id === id)
      if (!entry) {
        entry = { id, text: (log.at(-1)?.text ?? '') + (append ?? '') }
        if (append) storage.set('log', [...log, entry])
      }
      actor(from).cast('answer', entry)
    },
  }
}
