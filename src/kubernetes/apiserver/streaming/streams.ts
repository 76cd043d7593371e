/** Dispatches the streaming subresources: log, exec, attach, portforward and proxy. */

import type { Context } from '../../../kernel/context.js'
import type { Gates } from '../../api/gates/history.js'
import type { UnstoredAdmission } from '../admission/unstored.js'
import type { Kubelets } from '../kubelets/kubelet.js'
import type { Components } from '../metrics/components.js'
import type { StreamHandler } from '../pipeline/options.js'
import type { ResourceTarget } from '../pipeline/request.js'
import type { Forwarding } from '../ports/forwarding.js'
import type { Lookup } from '../watch-cache/lookup.js'
import { podExec, podLog, podPortForward } from './pod-streams.js'
import { serveProxy } from './proxy.js'

export interface StreamsOptions {
  readonly context: Context
  readonly kubelets: Kubelets
  readonly lookup: Lookup
  readonly components: Components
  readonly forwarding: Forwarding | undefined
  readonly gates: Gates
  readonly admission: Pick<UnstoredAdmission, 'connect'>
}

/** Returns a function that gives the handler of a streaming subresource, or undefined for any other target. */
export function createStreams(options: StreamsOptions): (target: ResourceTarget) => StreamHandler | undefined {
  const admitted =
    (handler: StreamHandler): StreamHandler =>
    async (call, incoming) => {
      await options.admission.connect(call, call.target as ResourceTarget)
      return handler(call, incoming)
    }
  const exec: StreamHandler = admitted((call, incoming) => podExec(call, incoming, options))
  const proxy: StreamHandler = admitted((call, incoming) => serveProxy(call, incoming, options))
  const handlers: Readonly<Record<string, StreamHandler>> = {
    'pods/log': (call, incoming) => podLog(call, incoming, options),
    'pods/exec': exec,
    'pods/attach': exec,
    'pods/proxy': proxy,
    'services/proxy': proxy,
    'nodes/proxy': proxy,
    'pods/portforward': admitted((call, incoming) => podPortForward(call, incoming, options)),
  }
  return ({ kind, subresource }) => (subresource && kind.group === '' ? handlers[`${kind.plural}/${subresource.name}`] : undefined)
}
