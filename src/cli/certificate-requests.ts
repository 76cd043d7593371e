/** Detects whether a program has used a cluster's kubeconfig, which authenticates with a client certificate. */
import type { Cluster } from '../library/index.js'

/**
 * Returns how many requests the API server has received with a client certificate. Returns undefined if the metrics cannot be read, or if
 * there are several API servers, because the metrics then cover only one of them.
 */
export async function countCertificateRequests(cluster: Cluster, apiServers = 1): Promise<number | undefined> {
  if (apiServers !== 1) return undefined
  const metrics = await cluster.client.raw<string>('/metrics', { timeoutMs: 2_000 }).catch(() => undefined)
  return metrics === undefined
    ? undefined
    : Number(/^apiserver_client_certificate_expiration_seconds_count (\d+)$/m.exec(metrics)?.[1] ?? 0)
}
