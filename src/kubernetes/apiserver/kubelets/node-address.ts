/** Finds the Node behind a connection that the pod network has relayed. */
import { serviceUnavailable } from '../../api/meta/status.js'
import type { Node } from '../../api/types/core-v1.js'
import type { Lookup } from '../watch-cache/lookup.js'

/** Returns the Node that has this IP address. Throws ApiError 503 if no Node has it. */
export function nodeWithAddress(lookup: Lookup, ip: string): Node {
  const nodes = lookup.list<Node>({ group: '', resource: 'nodes' })
  const node = nodes.find(({ status }) => status?.addresses?.some(({ address }) => address === ip))
  if (!node) throw serviceUnavailable(`no Node has the address ${ip}`)
  return node
}
