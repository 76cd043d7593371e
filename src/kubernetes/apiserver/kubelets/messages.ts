/** A kubelet in this process, reached by actor messages. */
import { CodedError } from '../../../base/errors.js'
import type { Context } from '../../../kernel/context.js'
import type { CreateHeaderCompression } from '../../http/listener.js'
import type { Backend } from '../../kubelet-api/backend.js'
import { serveExec } from '../../kubelet-api/exec.js'
import { openLogs } from '../../kubelet-api/logs.js'
import { servePortForward } from '../../kubelet-api/port-forward.js'
import { type KubeletApiProtocol, kubeletName } from '../../kubelet-api/protocol.js'
import { serveKubeletApi } from '../../kubelet-api/routes.js'
import { defaultKubeletPort, type Kubelet } from './kubelet.js'

export function messageKubelet(context: Context, compression: CreateHeaderCompression, node: string): Kubelet {
  const kubelet = context.actor<KubeletApiProtocol>(kubeletName(node))
  const backend: Backend = { kubelet, compression, clock: context.clock, get: (path, signal) => kubelet.call('http', { path }, { signal }) }
  return {
    port: defaultKubeletPort,
    logs: (params, signal) => openLogs(backend, params, signal),
    exec: async (method, params, incoming) => serveExec(backend, method, params, incoming),
    portForward: async (pod, ports, incoming) => servePortForward(backend, pod, ports, incoming),
    proxy: (target, incoming) => serveKubeletApi(backend, target, incoming),
    async dial({ pod, port, tls }, signal) {
      if (!pod) throw new CodedError('NotFound', `nothing is listening on port ${port} of node ${JSON.stringify(node)}`)
      const stream = kubelet.stream('dial', { namespace: pod.namespace, pod: pod.pod, port, tls }, { signal })
      return {
        write: (bytes) => stream.send({ bytes }),
        received: bytesOf(stream),
        end: () => stream.end(),
        close: () => stream.close(),
        destroy: () => stream.close(new CodedError('Cancelled', 'the connection was aborted')),
      }
    },
  }
}

async function* bytesOf(stream: AsyncIterable<{ readonly bytes: Uint8Array }>): AsyncGenerator<Uint8Array> {
  for await (const { bytes } of stream) yield bytes
}
