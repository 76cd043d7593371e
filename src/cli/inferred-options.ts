/** Infers the options of a data directory that remembers none, because an older version or the library started it. */
import { readdirSync } from 'node:fs'
import type { ConfigFile } from '../cluster/config/config-file.js'
import { nodeNamesOf } from '../cluster/config/node-names.js'
import { peekState } from '../cluster/threads/drivers/data-dir.js'
import { storedKeys } from './commands/store-files.js'

const nodeKeys = '/registry/minions/'
const nodeLeaseKeys = '/registry/leases/kube-node-lease/'
const addonKeys = '/registry/clusterroles/troupe:addon:'
const crdKeys = '/registry/apiextensions.k8s.io/customresourcedefinitions/'
const namespaceKeys = '/registry/namespaces/'

/** Only keys are read, because values may be encrypted. If the store cannot be read, the start reports why. */
export async function inferOptions(dataDir: string): Promise<ConfigFile> {
  const state = peekState(dataDir)
  const isUnusedRestore = state['replicas'] !== undefined && state['runtime'] === undefined
  if (isUnusedRestore || state['founding']) return {}
  const keys = await storedKeys(dataDir, [nodeKeys, nodeLeaseKeys, addonKeys, crdKeys, namespaceKeys]).catch(() => [])
  const [nodes = [], leases = [], addons = [], crds = [], namespaces = []] = keys
  if (namespaces.length === 0) return {}
  const added = ((state['addedNodes'] ?? []) as { name: string }[]).map(({ name }) => name)
  const replicas = readdirSync(dataDir).filter((name) => /^store-\d+$/.test(name)).length
  return {
    // A Node without a Lease has had no kubelet.
    ...(!state['multiHost'] &&
      !state['federation'] &&
      nodeOptions(
        nodes.filter((name) => leases.includes(name) && !added.includes(name)),
        state['nodeNames'] as string[] | undefined,
      )),
    ...((replicas === 1 || replicas === 5) && state['replicas'] === undefined && { replicas }),
    addons: addons.join(',') || 'none',
    ...(crds.some((name) => name.startsWith('chaosplans.')) && { chaos: true }),
    ...(state['federation'] === true && { federation: true }),
  }
}

function nodeOptions(names: readonly string[], recorded: readonly string[] = []): ConfigFile {
  const nodes = Math.max(0, ...names.map((name) => recorded.indexOf(name) + 1 || Number(/^node-([1-9]\d{0,3})$/.exec(name)?.[1] ?? 0)))
  const nodeNames = nodeNamesOf(nodes, recorded)
  const hasOwnNames = String(nodeNames) !== String(nodeNamesOf(nodes))
  const skipNodes = nodeNames.filter((name) => !names.includes(name))
  return { nodes, ...(hasOwnNames && { nodeNames }), ...(skipNodes.length > 0 && { skipNodes }) }
}
