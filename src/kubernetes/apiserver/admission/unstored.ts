/**
 * Admission for requests that store nothing: reviews and connect requests. Only webhooks and policies run for them
 * (apiserver/pkg/endpoints/handlers ConnectResource).
 */
import type { KubeObject } from '../../api/meta/object.js'
import type { ApiCall, ResourceTarget } from '../pipeline/request.js'
import { requestAttributes } from '../resource/request-attributes.js'
import type { Attributes } from './attributes.js'
import type { AdmissionChain } from './chain.js'

/** Both methods throw if the request is rejected. */
export interface UnstoredAdmission {
  review(call: ApiCall, target: ResourceTarget, object: KubeObject): Promise<void>
  /** For exec, attach, portforward and proxy. */
  connect(call: ApiCall, target: ResourceTarget): Promise<void>
}

export function unstoredAdmission(admission: AdmissionChain): UnstoredAdmission {
  const admit = (attributes: Attributes): Promise<void> => admission.admitUnstored(attributes)
  const common = { old: undefined, subresource: '', name: '' }
  return {
    review: (call, { kind, namespace }, object) =>
      admit({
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
      return admit({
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

/** Builds the options object of a connect request, such as core/v1 PodExecOptions, from its query. */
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
