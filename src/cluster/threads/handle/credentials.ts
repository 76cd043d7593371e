/** cluster.kubeconfigFor(). */
import { CodedError } from '../../../base/errors.js'
import { type ResourceType, serviceAccounts } from '../../../kubernetes/client/resources.js'
import type { Prepared } from '../environment.js'
import type { Connection } from './connection.js'
import { issueByClusterCa } from './drivers/test-certificates.js'
import type { Unstructured } from './kinds.js'

/** `{ user, groups? }`, or `{ serviceAccount, namespace? }` with the NAME or NAMESPACE/NAME of an existing ServiceAccount. */
export type Identity =
  { readonly user: string; readonly groups?: readonly string[] } | { readonly serviceAccount: string; readonly namespace?: string }

/** Ten years, so that advancing the clock does not expire the token. */
const tokenSeconds = 10 * 365 * 24 * 3_600

const isName = (value: unknown): value is string => typeof value === 'string' && value !== ''

export async function kubeconfigFor(connection: Connection, cluster: Prepared, identity: Identity, signal: AbortSignal): Promise<string> {
  const { user, groups, serviceAccount, namespace, ...unknown }: Record<string, unknown> = { ...identity }
  const usage = new CodedError('InvalidOption', "expected { user: 'NAME', groups: ['GROUP'] } or { serviceAccount: 'NAMESPACE/NAME' }")
  if (Object.keys(unknown).length > 0) throw usage
  if (isName(user) && serviceAccount === undefined && namespace === undefined) {
    const organizations = groups ?? []
    if (!Array.isArray(organizations) || !organizations.every(isName)) throw usage
    const { certificate, key } = issueByClusterCa(cluster.environment.pki, {
      subject: { commonName: user, organizations },
      usage: 'client',
    })
    return withUser(cluster.kubeconfig, user, 'default', { 'client-certificate-data': btoa(certificate), 'client-key-data': btoa(key) })
  }
  if (!isName(serviceAccount) || user !== undefined || groups !== undefined) throw usage
  const [name, home = namespace ?? 'default', extra] = serviceAccount.split('/').reverse()
  if (!isName(name) || !isName(home) || extra !== undefined || (namespace ?? home) !== home) throw usage
  const request = {
    apiVersion: 'authentication.k8s.io/v1',
    kind: 'TokenRequest',
    metadata: { name },
    spec: { expirationSeconds: tokenSeconds },
  }
  const { status } = await connection.client.create<Unstructured>(serviceAccounts as ResourceType, request, {
    namespace: home,
    name,
    subresource: 'token',
    signal,
  })
  return withUser(cluster.kubeconfig, `system:serviceaccount:${home}:${name}`, home, { token: status.token })
}

function withUser(adminKubeconfig: string, name: string, namespace: string, user: object): string {
  const config = JSON.parse(adminKubeconfig) as { clusters: [{ name: string }] }
  const cluster = config.clusters[0].name
  const context = { name: `${name}@${cluster}`, context: { cluster, user: name, namespace } }
  return `${JSON.stringify({ ...config, users: [{ name, user }], contexts: [context], 'current-context': context.name }, null, 2)}\n`
}
