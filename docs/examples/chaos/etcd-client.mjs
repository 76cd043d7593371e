// Five workers read and write three keys. With `serializable` reads, an isolated member serves stale reads.
import { setTimeout as sleep } from 'node:timers/promises'

const serializable = false
let running = true
process.stdin.resume().on('end', () => (running = false))

const base64 = (text) => Buffer.from(text).toString('base64')
async function call(method, body) {
  // A new connection each time, so that the requests reach all members.
  const options = { method: 'POST', headers: { connection: 'close' }, body: JSON.stringify(body), signal: AbortSignal.timeout(1000) }
  const response = await fetch(`http://127.0.0.1:32379/v3/kv/${method}`, options)
  if (!response.ok) throw new Error(await response.text())
  return response.json()
}
const operations = {
  write: (key, value) => call('put', { key: base64(key), value: base64(value) }).then(() => value),
  read: (key) => call('range', { key: base64(key), serializable }).then(({ kvs }) => (kvs ? Buffer.from(kvs[0].value, 'base64').toString() : null)),
}

const run = Date.now() // The model starts empty, so each run needs new keys.
async function work(worker) {
  for (let n = 0; running; n++) {
    const f = Math.random() < 0.5 ? 'read' : 'write'
    const operation = { process: worker, f, key: `${run}/${n % 3}`, value: f === 'write' ? `${worker}-${n}` : null }
    const print = (more) => console.log(JSON.stringify({ ...operation, ...more }))
    print({ type: 'invoke' })
    await operations[f](operation.key, operation.value).then(
      (value) => print({ type: 'ok', value }),
      (error) => print({ type: 'info', error: error.message }), // A write that timed out may still take effect.
    )
    await sleep(50)
  }
}
await Promise.all([0, 1, 2, 3, 4].map(work))
