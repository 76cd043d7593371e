/** Decides which modules share a chunk. */
import { entryPoints, existing, outputOf } from './project.mjs'

/** The package's entry for clusters, the test runners, the programs that a cluster starts, and what these soon import(). */
export const startRoots = [
  ...entryPoints.map(({ source }) => source).filter((source) => /^src\/library\/(index|runners\/)/.test(source)),
  ...[
    'cluster/threads/handle/test-api',
    'cluster/config/settings',
    'cli/main',
    'cli/envtest/main',
    'cli/envtest/etcd',
    'cli/envtest/kube-apiserver',
  ].map((name) => `src/${name}.ts`),
  ...['oci', 'process'].map((name) => `src/kubernetes/node/runtime/drivers/${name}/server.ts`),
].map((source) => outputOf(existing(source)))

/** The viewer's modules are read as text, so they stay as they are. */
export const viewerRoot = outputOf(existing('src/kernel/trace/viewer/main.ts'))

/** An entry point imports these first. In a chunk with other modules, they would run after the imports of those. */
const guards = ['load', 'unbundled'].map((name) => outputOf(existing(`src/base/platform/guard-${name}.ts`)))

function loadedBy(graph, root) {
  const loaded = new Set([root])
  for (const file of loaded)
    for (const { target, isDynamic } of graph.get(file).imports) if (!isDynamic && graph.has(target)) loaded.add(target)
  return loaded
}

/**
 * Modules share a group if the same roots import them statically. So a root loads no code that it does not need, and the groups have no
 * cycles. `otherRoots` divide only the modules that no start loads, so that a start has few files.
 */
export function partition(graph, otherRoots) {
  const [byStarts, byOthers] = [startRoots, otherRoots].map((roots) => roots.map((root) => loadedBy(graph, root)))
  const viewer = loadedBy(graph, viewerRoot)
  const groups = new Map()
  for (const file of [...graph.keys()].sort()) {
    if (viewer.has(file)) continue
    const isForStart = byStarts.some((files) => files.has(file))
    // A root without exports is a program. Its top-level await would block every later import of its chunk.
    const isProgram = graph.get(file).exports.length === 0 && (startRoots.includes(file) || otherRoots.includes(file))
    const key =
      isProgram || guards.includes(file) ? file : [isForStart, ...(isForStart ? byStarts : byOthers).map((files) => files.has(file))].join()
    if (!groups.has(key)) groups.set(key, { modules: [], isForStart, isProgram })
    groups.get(key).modules.push(file)
  }
  return [...groups.values()]
}
