/** Builds the `cluster` of a simulation, from the same code as on threads. */

import { CodedError } from '../../base/errors.js'
import type { ScenarioContext } from '../../cluster/sim/scenario-context.js'
import { factsOf, methodPaths } from '../../cluster/threads/control/methods.js'
import { withCheckedCalls } from '../../cluster/threads/handle/drivers/check-calls.js'
import type { Unstructured } from '../../cluster/threads/handle/kinds.js'
import { ClusterMask } from '../../cluster/threads/handle/masked-calls.js'
import { actorMembers, type Life } from '../../cluster/threads/handle/members.js'
import { splitMethodPath } from '../../cluster/threads/handle/method-path.js'
import type { ClusterParts } from '../../cluster/threads/handle/parts.js'
import { createTestApi, type MachineApi } from '../../cluster/threads/handle/test-api.js'
import { untilReady } from '../../cluster/threads/readiness.js'
import { clusterProblems } from '../../cluster/threads/status/cluster.js'
import type { Cluster } from '../../cluster/threads/types.js'

const sockets = 'which has no sockets. Use cluster.client, or run the test on threads'
const addons = 'which runs no add-ons'

/** The members that cannot exist, each with the end of its error. */
const absentValues = {
  server: sockets,
  servers: sockets,
  kubeconfig: sockets,
  kubeconfigPath: sockets,
  dataDir: 'which has no files',
} satisfies Partial<Record<keyof Cluster, string>>
const absentMethods: Readonly<Record<string, string>> = {
  kubeconfigFor: sockets,
  tokens: sockets,
  webhooks: sockets,
  federation: sockets,
  'client.portForward': sockets,
  cloud: addons,
  logs: addons,
  'chaos.install': 'which runs no chaos objects. Use cluster.chaos.run()',
  trace: 'which records whole runs. Set TROUPE_SEED to save the trace of a run that fails',
}

const absence = (member: string, reason: string): CodedError =>
  new CodedError('NotSimulated', `cluster.${member} does not exist in the simulator, ${reason}`)

/** Returns the owner, with a method that fails at each of the paths that cannot exist. */
function withRefusals<Owner>(owner: object): Owner {
  for (const path of methodPaths) {
    const [name, group] = splitMethodPath(path)
    const reason = absentMethods[path] ?? absentMethods[group ?? '']
    if (!reason) continue
    const refuse = (): never => {
      throw absence(`${path}()`, reason)
    }
    Object.assign(group ? (Object(owner)[group] ??= {}) : owner, { [name]: factsOf(path)?.returns ? refuse : async () => refuse() })
  }
  return owner as Owner
}

function refuseValues(cluster: Cluster): Cluster {
  for (const [name, reason] of Object.entries(absentValues)) {
    const get = (): never => {
      throw absence(name, reason)
    }
    Object.defineProperty(cluster, name, { get })
  }
  return cluster
}

/** Resolves when the cluster is ready and has the manifests. */
export async function openHandle(
  sim: ScenarioContext,
  parts: ClusterParts,
  life: Life,
  manifests: readonly Unstructured[],
): Promise<Cluster> {
  const { nodes, components } = parts.settings
  const readiness = {
    ...parts,
    client: sim.client,
    nodes: components?.hasKubelets === false ? [] : nodes.map(({ name }) => name),
    accounts: !components?.controllersOff.includes('serviceaccount-controller'),
    onProgress() {},
  }
  await untilReady(readiness, parts.startTimeoutMs)
  const mask = new ClusterMask(parts)
  const testApi = await createTestApi(parts, manifests, mask, async () => withRefusals<MachineApi>({}))
  const members = actorMembers(life, parts, {
    findProblems: () => clusterProblems(parts),
    onKill: (name) => sim.recordFault(name, 'killed by request'),
  })
  return refuseValues(mask.protect(withCheckedCalls(withRefusals<Cluster>(Object.assign(members, testApi)))))
}
