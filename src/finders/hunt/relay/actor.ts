/**
 * Represents an external process in the cluster. It relays the process's API requests, so they carry this actor's identity, appear in
 * traces and are subject to its faults. The main thread owns the process, because a killed thread could not clean it up.
 */

import type { Behaviour } from '../../../kernel/behaviour.js'
import type { ApiServerProtocol } from '../../../kubernetes/apiserver/protocol.js'
import type { ExternalProtocol } from './protocol.js'

export interface ExternalPorts {
  setSuspended(pid: number, suspended: boolean): void
}

export const externalActor: Behaviour<ExternalProtocol, { readonly command: readonly string[] }, ExternalPorts> = {
  role: 'external',
  init(context, { command }, ports) {
    const pids = new Map<number, number>()
    let wasPaused = false
    context.faults.onChange(() => {
      const pause = context.faults.of('actor').find(({ type }) => type === 'pause')
      const isPaused = pause !== undefined
      if (isPaused === wasPaused) return
      wasPaused = isPaused
      for (const pid of pids.values()) ports.setSuspended(pid, isPaused)
      // The process's own timers are held too, which this actor cannot see.
      if (pause && pids.size > 0) context.faults.hit(pause.id)
    })
    return {
      casts: {
        started({ pid, replica }) {
          pids.set(replica, pid)
        },
        output({ lines }) {
          for (const line of lines) context.log.info(line)
        },
      },
      streams: {
        async open(request, stream) {
          const upstream = context.actor<ApiServerProtocol>('apiserver').stream('open', request)
          upstream.end()
          void stream.closed.then(() => upstream.close())
          for await (const frame of upstream) await stream.send(frame)
        },
      },
      inspect: () => ({ command, pid: pids.get(0), ...(pids.size > 1 && { pids: [...pids.values()] }) }),
    }
  },
}
