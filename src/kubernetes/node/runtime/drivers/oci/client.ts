/** The Runtime port for the OCI runtime. Pods are not reachable from the kubelet's network namespace, so connections are tunnelled. */
import { once } from 'node:events'
import { CodedError, messageOf } from '../../../../../base/errors.js'
import { networkSocketOf } from '../../../../../base/network-socket.js'
import { dialPodNetwork } from '../../../network/drivers/client.js'
import type { Runtime } from '../../runtime.js'
import { connectionOf, connectRuntime, type RuntimeClientOptions } from '../client.js'

export function connectOciRuntime(options: RuntimeClientOptions): Runtime {
  return {
    ...connectRuntime(options),
    async dial(sandbox, port, { tls = false, localhost = false } = {}) {
      try {
        const socket = await dialPodNetwork(networkSocketOf(options.socket), { sandbox, host: localhost ? 'localhost' : '', port })
        socket.allowHalfOpen = !tls
        if (!tls) return connectionOf(socket)
        const secure = (await import('node:tls')).connect({ socket, rejectUnauthorized: false })
        await once(secure, 'secureConnect')
        return connectionOf(secure)
      } catch (error) {
        throw new CodedError('NotFound', `failed to connect to port ${port} in the pod: ${messageOf(error)}`)
      }
    },
  }
}
