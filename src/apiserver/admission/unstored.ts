/**
 * Admission of requests that store nothing: questions (reviews) and connections to pods and services. The server's own
 * plugins have nothing to say of them; webhooks and policies may (apiserver/pkg/endpoints/handlers ConnectResource).
 */
import type { KubeObject } from '../../api/meta/object.js'
import type { ApiCall, ResourceTarget } from '../pipeline/request.js'
import { requestAttributes } from '../resource/request-attributes.js'
import type { Attributes } from './attributes.js'
import type { AdmissionChain } from './chain.js'

/** Both throw what refuses the request. */
export interface UnstoredAdmission {
  review(call: ApiCall, target: ResourceTarget, object: KubeObject): Promise<void>
  /** A GET or POST that takes the connection over, or is handed on. */
  connect(call: ApiCall, target: ResourceTarget): Promise<void>
}

export function unstoredAdmission(admission: AdmissionChain): UnstoredAdmission {
  const judge = (attributes: Attributes): Promise<void> => admission.judgeUnstored(attributes)
  const common = { old: undefined, subresource: '', name: '' }
  return {
    review: (call, { kind, namespace }, object) =>
      judge({
        ...common,
        operation: 'CREATE',
        kind,
        namespace,
        object,
        dryRun: Boolean(call.query.get('dryRun')),
        ...requestAttributes(call, 'CreateOptions'),
      }),
    connect: (call, target) => {
      const { kind, namespace, name, subresource } = target
      const { options: _none, ...request } = requestAttributes(call, 'CreateOptions')
      const object = connectOptions(call, target)
      return judge({
        ...common,
        operation: 'CONNECT',
        kind,
        namespace,
        name,
        subresource: subresource?.name ?? '',
        object,
        dryRun: false,
        ...request,
      })
    },
  }
}

/** What a connection asks for in its query, as core/v1 PodExecOptions and its like. */
function connectOptions({ query }: ApiCall, { kind, subresource, rest }: ResourceTarget): KubeObject {
  const flag = (name: string): object => (['true', '1', ''].includes(query.get(name) ?? 'false') ? { [name]: true } : {})
  const container = query.get('container')
  const streams = { ...flag('stdin'), ...flag('stdout'), ...flag('stderr'), ...flag('tty'), ...(container ? { container } : {}) }
  const fields: Readonly<Record<string, () => object>> = {
    exec: () => ({ ...streams, command: query.getAll('command') }),
    attach: () => streams,
    portforward: () => (query.has('ports') ? { ports: query.getAll('ports').flatMap((one) => one.split(',').map(Number)) } : {}),
    proxy: () => (rest ? { path: `/${rest}` } : {}),
  }
  const name = subresource?.name ?? ''
  return { kind: subresource?.kind ?? kind.kind, apiVersion: 'v1', ...fields[name]?.(), metadata: {} as KubeObject['metadata'] }
}
