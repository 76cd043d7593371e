/** The authentication settings published for extension servers, in the format of upstream's ClusterAuthenticationInfo. */
import { type Gates, isGateOn } from '../../api/gates/history.js'
import type { FrontProxySettings } from '../authn/protocol.js'
import type { ApiServerSettings } from '../protocol.js'

/** Data of the ConfigMap kube-system/extension-apiserver-authentication. */
export function authenticationConfig(
  clientCa: string,
  frontProxy: FrontProxySettings | undefined,
  gates: Gates = {},
): Readonly<Record<string, string>> {
  if (!frontProxy) return { 'client-ca-file': clientCa }
  const { ca, allowedNames, usernameHeaders, uidHeaders, groupHeaders, extraHeaderPrefixes } = frontProxy
  return {
    'client-ca-file': clientCa,
    'requestheader-client-ca-file': ca,
    'requestheader-allowed-names': JSON.stringify(allowedNames),
    'requestheader-username-headers': JSON.stringify(usernameHeaders),
    ...(isGateOn('RemoteRequestHeaderUID', gates) ? { 'requestheader-uid-headers': JSON.stringify(uidHeaders) } : {}),
    'requestheader-group-headers': JSON.stringify(groupHeaders),
    'requestheader-extra-headers-prefix': JSON.stringify(extraHeaderPrefixes),
  }
}

/** The default front-proxy settings, which are kubeadm's. */
export function frontProxyOf(client: ApiServerSettings['proxyClient']): FrontProxySettings | undefined {
  if (client?.ca === undefined) return undefined
  return {
    ca: client.ca,
    allowedNames: ['front-proxy-client'],
    usernameHeaders: ['X-Remote-User'],
    uidHeaders: ['X-Remote-Uid'],
    groupHeaders: ['X-Remote-Group'],
    extraHeaderPrefixes: ['X-Remote-Extra-'],
  }
}
