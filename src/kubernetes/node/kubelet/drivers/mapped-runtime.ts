/** The process runtime on a host whose loopback has only 127.0.0.1: containers share the port map, and connections to pods use it. */
import { CodedError } from '../../../../base/errors.js'
import { openPortMap } from '../../network/drivers/port-map.js'
import type { Runtime } from '../../runtime/runtime.js'

const mountPoint = '/run/troupe-ports'

export function withPortMap(runtime: Runtime, directory: string): Runtime {
  const ports = openPortMap(directory)
  return {
    ...runtime,
    async createContainer(sandboxId, config) {
      const hasOwnRoot = (await runtime.info()).level === 'ns'
      return runtime.createContainer(sandboxId, {
        ...config,
        env: [...config.env, { name: 'TROUPE_PORT_MAP', value: hasOwnRoot ? mountPoint : directory }],
        mounts: [...config.mounts, ...(hasOwnRoot ? [{ hostPath: directory, containerPath: mountPoint, readOnly: false }] : [])],
      })
    },
    async dial(sandboxId, port, { tls = false } = {}) {
      const sandbox = (await runtime.list()).sandboxes.find(({ id }) => id === sandboxId)
      if (!sandbox) throw new CodedError('NotFound', `sandbox "${sandboxId}" does not exist`)
      const mapped = ports.resolve('TCP', { host: sandbox.config.ip, port })
      const { dialTcp } = await import('../../runtime/drivers/client.js')
      return dialTcp(mapped.host, mapped.port, tls)
    },
  }
}
