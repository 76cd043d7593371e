/**
 * The tracer's program: one process for each container with an I/O or clock fault. The parent is tracer-process.ts. When it exits, for
 * whatever reason, the kernel detaches and resumes the container's threads.
 */
import { messageOf } from '../../../../../../base/errors.js'
import { koffiAdvice } from '../../koffi-advice.js'
import type { TracerMessage, TracerRequest } from './messages.js'
import type { Tracer } from './tracer.js'

const send = (message: TracerMessage): void => void process.send?.(message)

async function load(): Promise<Tracer> {
  if (process.arch !== 'x64') throw new Error(`I/O and clock faults need x86-64, and this machine is ${process.arch}`)
  await import('./ptrace.js').catch((error: unknown) => {
    throw new Error(`cannot load the optional dependency koffi (${koffiAdvice()}): ${messageOf(error).split('\n')[0]}`)
  })
  const tracer = new (await import('./tracer.js')).Tracer(send, process.argv.includes('--restore-clocks'))
  process.on('SIGCHLD', () => tracer.handleStops())
  return tracer
}

let loading: Promise<Tracer> | undefined

process.on('disconnect', () => process.exit(0))
process.on('message', async (request: TracerRequest) => {
  if (request.type === 'exit') process.exit(0)
  try {
    loading ??= load()
    const tracer = await loading
    if (request.type === 'check') tracer.check(request.kind)
    else if (request.type === 'follow') tracer.follow(request.pid)
    else if (request.type === 'configure') tracer.configure(request.faults, request.pid)
    tracer.sendHits()
    send({ type: 'done' })
  } catch (error) {
    send({ type: 'done', error: messageOf(error) })
  }
})
