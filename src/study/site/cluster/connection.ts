/** The page's side of the worker. The worker outlives the page, so a visit to the lessons does not lose the cluster. */
import { Store } from '../../dashboard/ui/lib/store.js'
import type { Action, ObjectRef } from '../../playground/actions.js'
import type { Command, PlayerState } from '../../playground/player.js'

export const player = new Store<PlayerState>({ isPlaying: false, replay: undefined, error: undefined, shown: undefined })

let worker: Worker | undefined
/** Until the user pauses or steps, an action also starts playing. */
let wantsPause = false

/** Whether the link that was opened last has a past to replay. */
export const hasPast = new Store(false)

/** Virtual time per real time. */
export const speed = new Store(1)

export const isStarted = (): boolean => worker !== undefined

function start(): Worker {
  const started = new Worker('cluster-worker.js')
  started.onmessage = ({ data }: MessageEvent<PlayerState>) => {
    player.set(data)
    requestAnimationFrame(() => started.postMessage('drawn'))
  }
  started.onerror = (event) => {
    started.terminate()
    worker = undefined
    const message = `The simulator stopped: ${event.message ?? 'cluster-worker.js could not be loaded'}`
    player.set({ isPlaying: false, replay: undefined, error: { command: 'open', message }, shown: undefined })
  }
  return started
}

export function send(command: Command): void {
  if (command.type === 'pause' || command.type === 'step') wantsPause = true
  if (command.type === 'play' || command.type === 'open') wantsPause = false
  if (command.type === 'speed') speed.set(command.speed)
  if (command.type === 'open') {
    worker ??= start()
    hasPast.set(/(^|&)(actions=|at=[1-9])/.test(command.link))
  }
  worker?.postMessage(command)
}

export const act = (action: Action): void => send({ type: 'act', action, thenPlay: !wantsPause })

export const select = (object: ObjectRef | undefined, field?: string): void =>
  send({ type: 'select', question: object && { object, field } })
