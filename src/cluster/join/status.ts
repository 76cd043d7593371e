/** Finds what keeps a joined node from working. */
import { basename } from 'node:path'
import { messageOf } from '../../base/errors.js'
import { createSystemClock } from '../../base/platform/system-clock.js'
import { joinedLabel } from '../../kubernetes/api/meta/joined-nodes.js'
import { ApiError } from '../../kubernetes/api/meta/status.js'
import { createClient } from '../../kubernetes/client/client.js'
import { nodes } from '../../kubernetes/client/resources.js'
import { isNotFound } from '../../kubernetes/client/status-error.js'
import { describeActors } from '../threads/handle/actor-info.js'
import type { ActorCrash } from '../threads/handle/crashes.js'
import { actorProblems } from '../threads/status/actors.js'
import { nodeProblems } from '../threads/status/cluster.js'
import { certificateProblems, dataDirProblems } from '../threads/status/drivers/host.js'
import { probe } from '../threads/status/probe.js'
import type { Problem } from '../threads/status/types.js'
import { kubeconfigIn } from './credentials.js'
import type { StartedNode } from './lifecycle.js'

export async function joinedNodeProblems(node: StartedNode, crashes: readonly ActorCrash[]): Promise<Problem[]> {
  const { plan, supervisor, credentials } = node
  const clock = createSystemClock()
  const [files, api, actors] = await Promise.all([
    dataDirProblems(plan.dataDir, [basename(kubeconfigIn(plan.dataDir))]),
    probe(clock, 'api', (timeoutMs) => readOwnNode(node, timeoutMs)),
    describeActors(supervisor),
  ])
  // The kubelet reports a lost Node in the same words.
  const isNew = ({ message }: Problem): boolean => api.every((one) => one.message !== message)
  return [
    ...files,
    ...certificateProblems(
      credentials.certificates,
      clock.now(),
      'If it is not renewed, run a new join command with the same data directory',
    ),
    ...api,
    ...actorProblems(actors, supervisor.tree(), crashes, clock.now()).filter(isNew),
  ]
}

/**
 * Returns the problems of this host's Node object. The request also makes the transport fail over if its API server is down, so that the
 * status shows a server that responds.
 */
async function readOwnNode({ plan, credentials: { transport, servers } }: StartedNode, timeoutMs: number): Promise<Problem[]> {
  const { name } = plan.settings
  const lost = (text: string) => [{ actor: 'node', message: `The Node "${name}" ${text}` }]
  try {
    const found = await createClient({ transport, clock: createSystemClock(), userAgent: 'troupe-join' }).get(nodes, name, { timeoutMs })
    const id = plan.kubelet.labels?.[joinedLabel]
    if ((found.metadata.labels?.[joinedLabel] ?? id) !== id)
      return lost('now belongs to another host. Stop this node and run "troupe leave".')
    return nodeProblems(found)
  } catch (cause) {
    if (isNotFound(cause)) return lost('was deleted. Restart "troupe join" to register it again.')
    if (!(cause instanceof ApiError)) throw new Error(`No response from ${servers.join(' or ')}: ${messageOf(cause)}`, { cause })
    throw new Error(`${transport.server()} refuses this node's requests with status ${cause.status.code}: ${cause.message}`, { cause })
  }
}
