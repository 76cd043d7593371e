/** Renders the administrator's kubeconfig (client-go's clientcmd/api v1 Config). It is written as JSON, which is also YAML. */
import type { Pki } from './pki.js'

/** The name of a cluster's context, and of its cluster and user entries. */
export const contextOf = (clusterName: string, contextName?: string): string => contextName ?? `troupe-${clusterName}`

/** Certificates and keys are embedded, so the file can be moved. */
export function renderKubeconfig(
  { name, server, pki }: { readonly name: string; readonly server: string; readonly pki: Pki },
  contextName?: string,
): string {
  const context = contextOf(name, contextName)
  const config = {
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name: context, cluster: { server, 'certificate-authority-data': btoa(pki.caCertificate) } }],
    users: [{ name: context, user: { 'client-certificate-data': btoa(pki.adminCertificate), 'client-key-data': btoa(pki.adminKey) } }],
    contexts: [{ name: context, context: { cluster: context, user: context } }],
    'current-context': context,
  }
  return `${JSON.stringify(config, null, 2)}\n`
}
