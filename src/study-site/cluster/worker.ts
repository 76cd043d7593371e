/** The Web Worker that runs the simulated cluster. It receives commands and posts states (playground/player.ts). */
import { type Command, Player, type PlayerState } from '../../playground/player.js'

// Each message is a task of its own, so all promise callbacks run before it. A timer would add milliseconds to every event.
const { port1, port2 } = new MessageChannel()
const waiting: (() => void)[] = []
port1.onmessage = () => waiting.shift()?.()

// A state is posted only when the page has drawn the one before, so that a slow page skips states and does not fall behind.
let unsent: PlayerState | undefined
let isPageReady = true

function flush(): void {
  if (!unsent || !isPageReady) return
  postMessage(unsent)
  unsent = undefined
  isPageReady = false
}

const player = new Player({
  turn(run) {
    waiting.push(run)
    port2.postMessage(0)
  },
  now: () => performance.now(),
  wait: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
  publish(state) {
    unsent = state
    flush()
  },
})

addEventListener('message', ({ data }: MessageEvent<Command | 'drawn'>) => {
  if (data !== 'drawn') return void player.send(data).catch(reportError)
  isPageReady = true
  flush()
})
