/** The sim runtime with stand-ins behind dial and exec. Probes and hooks do not use them. */

import type { StandInsConfig } from '../../stand-ins/config.js'
import { recordUse } from '../../stand-ins/drivers/record.js'
import { StandInServers } from '../../stand-ins/drivers/servers.js'
import { type RunningContainer, standInForExec, standInForPort } from '../../stand-ins/match.js'
import type { Container, Runtime } from '../runtime.js'
import { dialTcp } from './client.js'
import { commandSession, fixedOutput } from './stand-in-sessions.js'

export function withStandIns(runtime: Runtime, config: StandInsConfig): Runtime {
  const servers = new StandInServers(config.directory)
  const open = new Set<() => void>()

  async function running(isWanted: (container: Container) => boolean): Promise<RunningContainer[]> {
    const { sandboxes, containers } = await runtime.list()
    return containers.filter(isWanted).flatMap(({ sandboxId, name, image, state }) => {
      const pod = sandboxes.find(({ id }) => id === sandboxId)?.config
      return pod && state.type === 'running' ? { namespace: pod.namespace, pod: pod.name, container: name, image } : []
    })
  }
  /** Closes a connection or session when its container stops. */
  function whileRunning<T extends { close(): void }>(stream: T, find: () => Promise<unknown>): T {
    const watch = runtime.watch(() => void find().then((found) => found || close()))
    function close(): void {
      open.delete(close)
      watch.cancel()
      stream.close()
    }
    open.add(close)
    return { ...stream, close }
  }
  return {
    ...runtime,
    async dial(id, port, options) {
      const find = async () => standInForPort(config.list, await running(({ sandboxId }) => sandboxId === id), port)
      const standIn = await find()
      if (!standIn) return runtime.dial(id, port, options)
      // A fixed reply needs no TLS, because this end would remove it again.
      return whileRunning(await dialTcp('127.0.0.1', await servers.portOf(standIn), Boolean(options?.tls && standIn.hostPort)), find)
    },
    async exec(id, options) {
      const find = async () => (await running((container) => container.id === id))[0]
      const target = await find()
      const standIn = target && standInForExec(config.list, target, options.command)
      if (!standIn) return runtime.exec(id, options)
      recordUse(config.directory, standIn)
      return standIn.command
        ? whileRunning(commandSession(config, standIn, target, options.command), find)
        : { ...(await runtime.attach(id, options)), output: fixedOutput(standIn) }
    },
    close() {
      for (const close of open) close()
      servers.close()
      return runtime.close()
    },
  }
}
