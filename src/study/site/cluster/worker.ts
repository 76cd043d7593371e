/**
 * The Web Worker that runs the simulated cluster. An instance receives either the cluster page's commands (playground/player.ts) or one
 * check of manifests (playground/manifest-check.ts), and posts their states.
 */
import { messageOf } from '../../../base/errors.js'
import { type CheckRequest, type CheckState, checkYaml } from '../../playground/manifest-check.js'
import { type Command, Player, type PlayerState } from '../../playground/player.js'
import { turn } from './turn.js'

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
  turn,
  now: () => performance.now(),
  wait: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
  publish(state) {
    unsent = state
    flush()
  },
})

function check({ yaml }: CheckRequest): Promise<void> {
  const post = (state: CheckState): void => postMessage(state)
  return checkYaml(yaml, { turn }, (message) => post({ status: 'running', message })).then(
    (report) => post({ status: 'done', ...report }),
    (error) => post({ status: 'error', message: messageOf(error) }),
  )
}

addEventListener('message', ({ data }: MessageEvent<Command | CheckRequest | 'drawn'>) => {
  if (data !== 'drawn') {
    void (data.type === 'check' ? check(data) : player.send(data)).catch(reportError)
    return
  }
  isPageReady = true
  flush()
})
