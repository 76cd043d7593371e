/** Which test files belong to which tier. A file is named by its path under test/, without `.test.ts`. */
import { readdirSync } from 'node:fs'

/** Path prefixes of the full tier: files that are slow or need more than Node. They start in this order, so the longest come first. */
const full = [
  'sim/mutants',
  'sim/seeds',
  'package/',
  'hunt/planted',
  'hunt/operator',
  'kubelet-api/hosts',
  'node/oci/',
  'node/cri/',
  'ha/',
  'sim/scenarios',
  'sim/directed',
  'sim/explore',
  'sim/controllers',
  'chaos/oci',
  'chaos/live',
  'chaos/verdict',
  'chaos/pods',
  'chaos/commands',
  'chaos/resources',
  'chaos/simulated',
  'chaos/invariants/simulated',
  'chaos/invariants/store-cluster',
  'chaos/invariants/linearizable',
  'docs/backup',
  'docs/chaos',
  'docs/embed',
  'docs/hunt',
  'docs/readme',
  'docs/simulate',
  'docs/study',
  'dashboard/views',
  'dashboard/command',
  'study/',
  'addons/autoscaling',
  'addons/metrics',
  'addons/logs',
  'addons/opensearch',
  'docs/addons',
  'node/kubelet/real-fields',
  'node/kubelet/process-pods',
  'node/network/cluster',
  'node/network/data-plane',
  'node/network/one-loopback-address',
  'node/dns/no-route',
  'node/runtime/contract',
  'node/runtime/process',
  'node/runtime/agnhost',
  'node/runtime/cgroups',
  'images/import',
  'images/pods',
  'images/pull',
  'images/store',
  'cluster/chaos',
  'cluster/cli',
  'cluster/durability',
  'cluster/early-kinds',
  'cluster/envtest',
  'cluster/extensions',
  'cluster/isolation',
  'cluster/kubectl',
  'cluster/runtime-config',
  'cluster/test-api-runtimes',
  'cluster/windows',
  'etcd/differential',
  'etcd/etcdctl',
  'etcd/proxy',
  'etcd/real-store',
  'etcd/rollback',
  'etcd/store-alone',
  'store/contract',
  'store/durability',
  'store/threads',
  'raft/fuzz',
  'trace/viewer',
  'trace/cli',
  'apiserver/fuzz',
  'apiserver/golden',
  'apiserver/front-streams',
  'apiserver/large-lists',
  'apiserver/termination',
  'controllers/activation',
  'kernel/vessels',
  'store/backup',
  'store/replica',
  'cluster/resilience',
  'cluster/library',
  'chaos/kinds',
  'trace/moments',
  'controllers/devices',
  'sim/stepper',
  'conformance/',
  'cluster/parallel-start',
]

export function selectFiles(root: string, tier: string, prefixes: readonly string[]): string[] {
  if (tier !== 'quick' && tier !== 'full') throw new Error(`Unknown tier "${tier}": use quick or full`)
  const files = readdirSync(root, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.test.js'))
    .map((file) => file.slice(0, -'.test.js'.length).replaceAll('\\', '/'))
    .sort()
  const startingWith = (prefix: string): string[] => {
    const found = files.filter((file) => file.startsWith(prefix.replace(/^test\/|\.test\.ts$/g, '')))
    if (found.length === 0) throw new Error(`No test file starts with "${prefix}"`)
    return found
  }
  if (prefixes.length > 0) return [...new Set(prefixes.flatMap(startingWith))]
  const slow = new Set(full.flatMap(startingWith))
  return tier === 'full' ? [...slow] : files.filter((file) => !slow.has(file))
}
