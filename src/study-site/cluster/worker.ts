/** The Web Worker that runs the simulated cluster. It receives commands and posts states (playground/player.ts). */
import { type Command, Player } from '../../playground/player.js'

// Each message is a task of its own, so all promise callbacks run before it. A timer would add milliseconds to every event.
const { port1, port2 } = new MessageChannel()
const waiting: (() => void)[] = []
port1.onmessage = () => waiting.shift()?.()

const player = new Player({
  turn(run) {
    waiting.push(run)
    port2.postMessage(0)
  },
  now: () => performance.now(),
  wait: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
  publish: (state) => postMessage(state),
})

addEventListener('message', ({ data }: MessageEvent<Command>) => player.send(data).catch(reportError))
