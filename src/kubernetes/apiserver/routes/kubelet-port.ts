/**
 * Port 10250 of the oci runtime's nodes. The pod network relays it to the API server, which authorizes each request as upstream's
 * kubelet does (pkg/kubelet/server/auth.go) and asks the kubelet by message. Such a connection never reaches the API itself.
 */

import { kubeletPortNodeIp } from '../../../base/pod-route.js'
import type { Registry } from '../../api/registry.js'
import type { HttpRequest, HttpResponse } from '../../http/listener.js'
import { permissionFor } from '../../kubelet-api/permissions.js'
import type { Authorizer } from '../authz/authorizer.js'
import { authorizeOrForbid } from '../authz/forbidden.js'
import { retryWhenResolved } from '../authz/pending-decision.js'
import type { Kubelet } from '../kubelets/kubelet.js'
import { nodeWithAddress } from '../kubelets/node-address.js'
import type { User } from '../pipeline/request.js'
import { type RequestInfo, requestInfo } from '../pipeline/router.js'
import { throwUnavailable } from '../streaming/proxy.js'
import type { Lookup } from '../watch-cache/lookup.js'

/** Describes a request to a kubelet's port as one for its Node. Undefined for a request to the API. */
export function kubeletPortInfo({ remote, method }: HttpRequest, lookup: Lookup): RequestInfo | undefined {
  const ip = kubeletPortNodeIp(remote)
  return ip ? requestInfo(method, `/api/v1/nodes/${nodeWithAddress(lookup, ip).metadata.name}/proxy`, new URLSearchParams()) : undefined
}

export async function serveKubeletPort(
  {
    localKubelet,
    authorizer,
    registry,
  }: { readonly localKubelet: (node: string) => Kubelet; readonly authorizer: Authorizer; readonly registry: Registry },
  { incoming, info, user }: { readonly incoming: HttpRequest; readonly info: RequestInfo; readonly user: User },
): Promise<HttpResponse> {
  const [broad = '', ...narrow] = permissionFor(incoming, registry.gates).subresources.toReversed()
  const attributes = (subresource: string) => ({ user, verb: info.verb, resource: { ...info, subresource } })
  await retryWhenResolved(() => {
    if (!narrow.some((each) => authorizer.authorize(attributes(each)).allowed)) authorizeOrForbid(authorizer, attributes(broad))
  })
  return localKubelet(info.name).proxy(incoming.url, incoming).catch(throwUnavailable)
}
