/** Overrides actor settings in a supervision tree, which is plain data (cluster/threads/topology/topology.ts). */
import type { StartSpec } from '../../kernel/host.js'
import type { ChildSpec, SupervisorSpec } from '../../kernel/supervision/child-spec.js'

/** Returns a copy of the tree in which the result of `more` is merged into each worker's config. */
export function withSettings(tree: SupervisorSpec, more: (start: StartSpec) => object | undefined): SupervisorSpec {
  const change = (child: ChildSpec): ChildSpec => {
    if (child.type === 'supervisor') return withSettings(child, more)
    const added = more(child.start)
    return added ? { ...child, start: { ...child.start, config: { ...(child.start.config as object), ...added } } } : child
  }
  return { ...tree, children: tree.children.map(change) }
}
