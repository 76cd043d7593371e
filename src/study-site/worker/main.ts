/** The lesson worker: the only place where a lesson's code runs. ui/sandbox.html starts it and hands it a port to the page. */
import { checkModel } from '../../user-actors/model/check.js'
import { playModel } from '../../user-actors/model/play.js'
import type { SystemDefinition } from '../../user-actors/types.js'
import { describeError, loadSystem } from './modules.js'
import { rejectionScope, turn, watchEventLoop } from './platform.js'
import type { Request, Response, Results } from './protocol.js'

const progressIntervalMs = 100

function serve(port: MessagePort): void {
  const send = (response: Response): void => port.postMessage(response)
  const fail = (error: unknown): void => send({ type: 'error', message: describeError(error) })
  // The page starts another worker for other code.
  let loaded: Promise<SystemDefinition> | undefined
  let reportedAt = 0
  const onProgress = (runs: number): void => {
    if (performance.now() - reportedAt < progressIntervalMs) return
    reportedAt = performance.now()
    send({ type: 'progress', runs })
  }
  async function handle(request: Request): Promise<Results[keyof Results]> {
    const system = await (loaded ??= loadSystem(request.code))
    return request.type === 'play'
      ? playModel(system, { ...request.position, turn, rejectionScope })
      : checkModel(system, { schedules: request.schedules, turn, rejectionScope, onProgress })
  }
  port.onmessage = ({ data }: MessageEvent<Request>) =>
    handle(data)
      .then((result) => send({ type: 'result', result }))
      .catch(fail)
  watchEventLoop(fail)
}

addEventListener('message', ({ ports: [port] }) => port && serve(port), { once: true })
