/**
 * The main script of a child process that runs one actor (see process-worker.ts). It exits with its actor, or when its host disconnects.
 */
import { MessageChannel } from 'node:worker_threads'
import { defined } from '../../base/assert.js'
import { runEntry } from './bundle.js'
import { type Bridged, createPortBridge } from './port-bridge.js'
import type { FromProcess, ProcessStart } from './process-worker.js'
import { type RunActor, setRegistrar, type WorkerSlot } from './shared-worker.js'
import { createVitalSigns, headBytes } from './vital-signs.js'

const send = (message: FromProcess, sent: () => void = () => {}) => {
  if (process.connected) process.send?.(message, sent)
  else sent()
}
const bridge = createPortBridge(send, 0)

async function runProcessActor({ entry, start }: ProcessStart): Promise<void> {
  let found: RunActor | undefined
  setRegistrar((registered) => {
    found = registered
  })
  await runEntry(entry)
  const control = new MessageChannel()
  const host = new MessageChannel()
  bridge.adopt(control.port2, 0)
  bridge.adopt(host.port2, 1)
  started = true
  for (const message of early.splice(0)) bridge.receive(message)
  const heartbeat = createVitalSigns()
  // Send only the header. The current message is useful only after a hang, when nothing can be sent.
  setInterval(() => send({ type: 'signs', signs: new Uint8Array(heartbeat).slice(0, headBytes) }), start.heartbeatPeriodMs)
  let leaving = false
  const workerSlot: WorkerSlot = {
    solo: true,
    exit(code) {
      if (leaving) return
      leaving = true
      // The actor's last messages are still in its ports. Wait one iteration for the ports and one for the IPC channel.
      setImmediate(() => setImmediate(() => send({ type: 'signs', signs: new Uint8Array(0) }, () => process.exit(code))))
    },
  }
  await defined(found, `${entry} calls runActor()`)({ ...start, control: control.port1, host: host.port1, heartbeat }, workerSlot)
}

const early: Bridged[] = []
let started = false
process.on('message', (message: ProcessStart | Bridged) => {
  if (message.type === 'start') void runProcessActor(message)
  else if (started) bridge.receive(message)
  else early.push(message)
})
process.on('disconnect', () => process.exit(1))
