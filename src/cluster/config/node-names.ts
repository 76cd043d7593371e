/** The names of the nodes that a cluster starts with: the option `nodeNames`, and node-N for the rest. */
import { CodedError } from '../../base/errors.js'

/** A node's name must fit in a label value, and is also used in actor names and paths. */
const namePattern = /^(?=.{1,63}$)[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$/

const invalid = (problem: string): CodedError =>
  new CodedError('InvalidOption', `Cannot start a cluster: ${problem}`, { details: { option: 'nodeNames' } })

const defaultName = (index: number): string => `node-${index + 1}`

export const nodeNamesOf = (count: number, given: readonly string[] = []): string[] =>
  Array.from({ length: count }, (_, i) => given[i] ?? defaultName(i))

/** Throws 'InvalidOption'. */
export function checkNodeNames(count: number, given: readonly string[] = []): void {
  if (given.length > count) throw invalid(`nodes is ${count}, but nodeNames has more: ${given.join(', ')}`)
  const names = nodeNamesOf(count, given)
  for (const [i, name] of given.entries()) {
    if (!namePattern.test(name))
      throw invalid(`nodeNames has "${name}", it must be at most 63 lower-case letters, digits and dashes, in parts that dots may separate`)
    if (names.lastIndexOf(name) !== i) throw invalid(`nodeNames gives two nodes the name "${name}"`)
  }
}

/**
 * Returns the node names to record in a data directory whose state is `state`. A node cannot be renamed: its number determines its
 * addresses, and its Node, pods and volumes are stored under its name. Throws 'InvalidOption' if `names` would rename one.
 */
export function namesToRecord(names: readonly string[], state: Readonly<Record<string, unknown>>): readonly string[] {
  const hasRun = state['runtime'] !== undefined && !state['founding']
  if (!hasRun) return names
  // Earlier releases had only the default names, and recorded none.
  const recorded = (state['nodeNames'] as readonly string[] | undefined) ?? nodeNamesOf(names.length)
  const added = (state['addedNodes'] ?? []) as readonly { name: string; number: number }[]
  const earlier = names.map((name, i) => {
    // A node that was added at run time has a number too. Only an initial node with a default name may take that number over.
    const displaced = name === defaultName(i) ? undefined : added.find(({ number }) => number === i + 1)
    return displaced?.name ?? recorded[i] ?? name
  })
  const renamed = names.findIndex((name, i) => name !== earlier[i])
  if (renamed >= 0)
    throw invalid(
      `its data directory has the node ${earlier[renamed]}, which cannot be renamed to ${names[renamed]}. Use another --name or --data-dir, or delete it with "troupe delete".`,
    )
  return names.length > recorded.length ? names : recorded
}
