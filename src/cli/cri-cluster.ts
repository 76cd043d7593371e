/** `troupe up --runtime cri`: a control plane for several hosts, and one containerd node on this host, in one process. */
import { CodedError } from '../base/errors.js'
import { type Cluster, type ClusterOptions, createCluster } from '../library/index.js'
import { type JoinedNode, joinCluster } from '../library/join.js'

const tokenTtlMs = 600_000

export function criClusterFactory(endpoint: string | undefined): typeof createCluster {
  return (options = {}, onProgress = undefined) => createCriCluster(options, endpoint, onProgress)
}

async function createCriCluster(
  { nodes = 1, kubelet, ...options }: ClusterOptions,
  containerRuntimeEndpoint: string | undefined,
  onProgress: Parameters<typeof createCluster>[1],
): Promise<Cluster> {
  const invalid = (cause: string) => new CodedError('InvalidOption', `Cannot start a cluster: --runtime cri ${cause}`)
  const { advertiseAddress, dataDir, signal, onLog, startTimeoutMs } = options
  if (!advertiseAddress || advertiseAddress.startsWith('127.'))
    throw invalid("needs --advertise-address with one of this host's addresses, because its pods cannot reach an API server on loopback")
  if (nodes !== 1) throw invalid('runs one node per host. Add more with "troupe join"')
  const cluster = await createCluster(options, onProgress)
  try {
    const { server, token, caCertHash } = await cluster.tokens.create({ ttlMs: tokenTtlMs })
    const node = await joinCluster({
      ...{ server, token, caCertHash, nodeIp: advertiseAddress },
      // It holds mounts, so it is kept out of the cluster's directory, which users may delete.
      ...(dataDir && { dataDir: `${cluster.dataDir}.node` }),
      ...(containerRuntimeEndpoint && { containerRuntimeEndpoint }),
      ...(kubelet && { kubelet }),
      ...(startTimeoutMs && { timeoutMs: startTimeoutMs }),
      ...(signal && { signal }),
      ...(onLog && { onLog }),
    })
    // If this fails, the token expires by itself.
    await cluster.tokens.delete(token).catch(() => {})
    return await withNode(cluster, node)
  } catch (error) {
    await cluster.stop()
    throw error
  }
}

/** The cluster as `troupe status`, `ps`, `kill`, `logs` and `down` see it: with the node's actors among its own. */
async function withNode(cluster: Cluster, node: JoinedNode): Promise<Cluster> {
  const nodeActors = await node.actors()
  const ownerOf = (actor: string | undefined) => (nodeActors.some(({ name }) => name === actor) ? node : cluster)
  const overrides: Partial<Cluster> = {
    actors: async () => [...(await cluster.actors()), ...(await node.actors())],
    crashes: () => [...cluster.crashes(), ...node.crashes()].sort((a, b) => a.at - b.at),
    async status() {
      const [own, worker] = await Promise.all([cluster.status(), node.status()])
      const added = worker.problems.filter(({ message }) => own.problems.every((one) => one.message !== message))
      return { state: own.state === 'running' ? worker.state : own.state, problems: [...own.problems, ...added] }
    },
    kill: (actor) => ownerOf(actor).kill(actor),
    journal: (query) => ownerOf(query?.actor).journal(query),
    stop: (options) => node.stop().finally(() => cluster.stop(options)),
  }
  const runtime = { name: 'cri', detail: `node ${node.name}, data in ${node.dataDir}`, lacks: [] }
  return Object.setPrototypeOf({ ...overrides, runtime }, cluster)
}
