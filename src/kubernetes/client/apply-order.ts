/** The order in which a set of manifests can be applied. */

/** Other objects are refused, or their pods wait, until these exist. */
const firstKinds = ['Namespace', 'CustomResourceDefinition', 'PriorityClass', 'RuntimeClass', 'ServiceAccount', 'Secret', 'ConfigMap']

/** Returns each object with its original index. Webhooks go last, because their server may be among the other objects. */
export function inApplyOrder<T extends { readonly kind: string }>(objects: readonly T[]): [number, T][] {
  const rank = ({ kind }: T): number =>
    firstKinds.includes(kind) ? firstKinds.indexOf(kind) : firstKinds.length + Number(kind.endsWith('WebhookConfiguration'))
  return [...objects.entries()].sort(([, a], [, b]) => rank(a) - rank(b))
}
