/** Produces the Runtime port's events. Polling finds every change; containerd's event stream only makes exits known sooner. */
import { setTimeout as sleep } from 'node:timers/promises'
import { messageOf } from '../../../../../base/errors.js'
import type { RuntimeEvent } from '../../runtime.js'
import { type CriConnection, retryMs } from './connection.js'
import type { CriContainers } from './containers.js'
import { readStatus } from './info.js'
import { taskExits } from './messages.js'
import type { CriSandboxes } from './sandboxes.js'

const pollMs = 1_000
/** The CRI status of a sandbox has changed this long after its exit event. */
const sandboxExitMs = 200

interface Tables {
  readonly containers: CriContainers
  readonly sandboxes: CriSandboxes
}

/** Runs until the connection is closed. */
export async function monitor(cri: CriConnection, tables: Tables, emit: (event: RuntimeEvent) => void): Promise<void> {
  const { containers } = tables
  let health: 'down' | 'no network' | 'ready' | undefined
  let following: Promise<void> | undefined
  while (!cri.closed) {
    const before = health
    try {
      const [{ networkProblem }] = await Promise.all([readStatus(cri), containers.list()])
      health = networkProblem ? 'no network' : 'ready'
      if (health !== before) emit({ type: 'up' })
      following ??= followExits(cri, tables, emit)
        .catch(() => {})
        .then(() => (following = undefined))
      await containers.rotateLogs()
    } catch (error) {
      health = 'down'
      if (health !== before && !cri.closed) emit({ type: 'down', reason: messageOf(error) })
    }
    await sleep(health === 'ready' ? pollMs : retryMs, undefined, { ref: false })
  }
}

async function followExits(cri: CriConnection, { containers, sandboxes }: Tables, emit: (event: RuntimeEvent) => void): Promise<void> {
  // The CRI status changes a little after the event.
  const confirm = async (id: string) => {
    for (let pauseMs = 10; pauseMs < pollMs && containers.isRunning(id); pauseMs *= 2)
      await sleep(pauseMs).then(() => containers.refresh(id))
  }
  for await (const { event } of cri.channel.stream(taskExits, { filters: ['namespace==k8s.io,topic=="/tasks/exit"'] })) {
    const exit = event?.value
    if (!exit || exit.processId !== exit.containerId) continue
    if (sandboxes.isInUse(exit.containerId)) void sleep(sandboxExitMs).then(() => emit({ type: 'up' }))
    else confirm(exit.containerId).catch(() => {})
  }
}
