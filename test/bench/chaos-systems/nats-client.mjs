// Publishes numbers to a stream with three replicas, and reads the whole stream from its leader at the end.
import { setTimeout as sleep } from 'node:timers/promises'
import { connect } from 'nats'

const print = (type, f, value) => console.log(JSON.stringify({ process: 0, type, f, value }))
const retried = (work) => work().catch(() => sleep(500).then(() => retried(work)))

let running = true
process.stdin.resume().on('end', () => (running = false))

const nats = await retried(() => connect({ servers: '127.0.0.1:32222', maxReconnectAttempts: -1, pingInterval: 2000, timeout: 2000 }))
const { streams } = await retried(() => nats.jetstreamManager())
const name = `run${Date.now()}`
await retried(() => streams.add({ name, num_replicas: 3 }))
const stream = nats.jetstream({ timeout: 2000 })
for (let n = 1; running; n++) {
  print('invoke', 'add', n)
  await stream.publish(name, String(n)).then(
    () => print('ok', 'add', n),
    () => print('info', 'add', n),
  )
  await sleep(100)
}

print('invoke', 'read')
const { state } = await retried(() => streams.info(name))
const numbers = []
const unlessMissing = (error) => (error.code === '404' ? undefined : Promise.reject(error))
for (let seq = 1; seq <= state.last_seq; seq++) {
  const message = await retried(() => streams.getMessage(name, { seq }).catch(unlessMissing))
  if (message) numbers.push(message.json())
}
print('ok', 'read', numbers)
await nats.close()
