/** What the user can do to the servers and their network. */
import { CodedError } from '../../../../base/errors.js'
import type { DemoAction } from '../demo.js'
import type { RaftCluster } from './cluster.js'
import { nameOf, type Server } from './server.js'
import { forceSplitVote } from './split-vote.js'

function refuse(message: string): never {
  throw new CodedError('InvalidOption', message)
}

/** Performs an action, and returns its description for the event list. An impossible action throws 'InvalidOption' and changes nothing. */
export function perform(cluster: RaftCluster, { type, target }: DemoAction): string {
  if (type === 'split' && target === '') return forceSplitVote(cluster)
  if (type === 'drop') return drop(cluster, target)
  const server = cluster.servers.find(({ name }) => name === target) ?? refuse(`No server is named "${target}"`)
  switch (type) {
    case 'stop':
      server.stop()
      return `stop ${target}`
    case 'start':
      if (server.node) refuse(`${target} is running already`)
      server.start()
      return `start ${target}, which reads its term, vote and log from its disk`
    case 'cut':
      cluster.network.cutOff.add(server.id)
      return `cut off ${target}`
    case 'rejoin':
      cluster.network.cutOff.delete(server.id)
      return `reconnect ${target}`
    case 'timeout':
      if (!server.node || server.isLeader) refuse(`${target} has no election timer, because it is ${server.node ? 'a leader' : 'stopped'}`)
      server.timeOut()
      return `let the election timer of ${target} expire`
    case 'write':
      return write(cluster, server)
    default:
      return refuse(`A server has no action "${type}"`)
  }
}

function drop({ network }: RaftCluster, target: string): string {
  const { message } = network.remove(({ id }) => String(id) === target)[0] ?? refuse(`Message ${target} is not in flight`)
  return `drop the ${message.type} from ${nameOf(message.from)} to ${nameOf(message.to)}`
}

function write(cluster: RaftCluster, { node, name }: Server): string {
  const value = String.fromCharCode('a'.charCodeAt(0) + (cluster.writes % 26))
  if (node?.propose(new TextEncoder().encode(value)) !== 'ok')
    refuse(`${name} cannot take a write, because it ${node ? 'knows no leader' : 'is stopped'}`)
  cluster.writes++
  return `send the write "${value}" to ${name}`
}
