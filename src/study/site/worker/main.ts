import { labs } from '../../labs/catalog.js'
import { labOf, runTest, systemOf } from '../../labs/grade.js'
import type { LabTest } from '../../labs/lab.js'
import { exportedLab } from '../../labs/lab-file.js'
import { checkModel } from '../../user-actors/model/check.js'
import { playModel } from '../../user-actors/model/play.js'
import type { SystemDefinition } from '../../user-actors/types.js'
import { describeError, loadModule, loadSystem } from './modules.js'
import { rejectionScope, turn, watchEventLoop } from './platform.js'
import type { Request, Response, Results, TestChoice } from './protocol.js'

const progressIntervalMs = 100
/** Taken before watchEventLoop(), which would blame a call during a step on the student's actor. */
const now = performance.now.bind(performance)

async function testOf(code: string, { lab: { name, source }, index }: TestChoice): Promise<LabTest> {
  const lab = source === undefined ? labs.find((one) => one.name === name) : exportedLab(name, await loadModule(source, 'lab.mjs'))
  return labOf('the code', await loadModule(code), lab).tests[index] as LabTest
}

function serve(port: MessagePort): void {
  const send = (response: Response): void => port.postMessage(response)
  const fail = (error: unknown): void => send({ type: 'error', message: describeError(error) })
  // The page starts another worker for other code, or another test.
  let loaded: Promise<SystemDefinition> | undefined
  let reportedAt = 0
  let runs = 0
  const onProgress = (count: number): void => void (runs = count)
  function reportingTurn(callback: () => void): void {
    turn(callback)
    if (now() - reportedAt < progressIntervalMs) return
    reportedAt = now()
    send({ type: 'progress', runs })
  }
  async function handle(request: Request): Promise<Results[keyof Results]> {
    runs = 0
    const { code, test } = request
    const load = () => loadModule(code)
    const options = { turn: reportingTurn, rejectionScope }
    if (test && request.type === 'check') return runTest(await testOf(code, test), load, { ...options, onProgress })
    const system = await (loaded ??= test ? systemOf(await testOf(code, test), load) : loadSystem(code))
    return request.type === 'play'
      ? playModel(system, { ...request.position, ...options })
      : checkModel(system, { schedules: request.schedules, ...options, onProgress })
  }
  port.onmessage = ({ data }: MessageEvent<Request>) =>
    handle(data)
      .then((result) => send({ type: 'result', result }))
      .catch(fail)
  watchEventLoop(fail)
}

addEventListener('message', ({ ports: [port] }) => port && serve(port), { once: true })
