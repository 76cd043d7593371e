/** Generates docs/reference/flags.md from the flag tables in src/kubernetes/flags. */
import { flagCatalog } from '../../kubernetes/flags/catalog.js'
import type { Component, SupportedFlag } from '../../kubernetes/flags/flag.js'

const components: readonly Component[] = Object.values(flagCatalog)

export function flagsPage(): string {
  const sections = components.map((component) => `## ${component.name}\n\n${supported(component)}\n\n${restricted(component)}`)
  return `# Component flags

Pass a flag as in \`troupe up --kubelet-arg max-pods=50\`, or in the [configuration](configuration.md). Flags have the types and meanings
that Kubernetes documents, so this generated page gives only defaults and differences. Kubelet flags apply to every node, unless you
[set them for one](node-resources.md#flags-of-one-node).
[Feature gates](feature-gates.md) have their own page.

${sections.join('\n\n')}

## Unsupported in several components

${sharedRefusals()}
`
}

/** A Markdown list with one item for each label, followed by the names that have it. Names without a label are left out. */
export function groupedList<Name extends string>(
  names: readonly Name[],
  labelOf: (name: Name) => string | undefined,
  format: (name: Name) => string = String,
): string {
  const labels = [...new Set(names.map(labelOf))].filter((label) => label !== undefined)
  const namesWith = (label: string): string[] => names.filter((name) => labelOf(name) === label).map(format)
  return labels.map((label) => `- ${label}: ${namesWith(label).join(', ')}`).join('\n')
}

const code = (text: string): string => `\`${text}\``

function supported({ acts }: Component): string {
  const flags = Object.entries(acts).sort(([a], [b]) => (a < b ? -1 : 1))
  return `Supported, with their defaults:\n\n${flags.map(([name, flag]) => flagItem(name, flag)).join('\n')}`
}

function flagItem(name: string, { standard, oneOf, means }: SupportedFlag): string {
  // A default of several words is a description, not a value.
  const isDescribed = standard.includes(' ')
  const notes = [isDescribed && `Default: ${standard}.`, oneOf && `Values: ${oneOf.join(', ')}.`, means].filter(Boolean)
  return `- ${code(standard === '' || isDescribed ? name : `${name}=${standard}`)}${notes.length > 0 ? `. ${notes.join(' ')}` : ''}`
}

/** The components that refuse flags for this reason, if they all refuse the same flags for it. */
function sharing(reason: string | undefined): Component[] {
  const flagsOf = ({ refused }: Component): string =>
    Object.keys(refused)
      .filter((name) => refused[name] === reason)
      .join()
  const refusing = components.filter(flagsOf)
  return refusing.length > 1 && new Set(refusing.map(flagsOf)).size === 1 ? refusing : []
}

function restricted({ agrees, refused }: Component): string {
  const fixed = Object.entries(agrees).map(([name, { value }]) => code(`${name}=${value}`))
  const own = Object.keys(refused).filter((name) => sharing(refused[name]).length === 0)
  return `Accepted only with this value: ${fixed.join(', ')}.\n\nNot supported:\n\n${groupedList(own, (name) => refused[name], code)}`
}

function sharedRefusals(): string {
  const shared = components.flatMap(({ refused }) => Object.entries(refused)).filter(([, reason]) => sharing(reason).length > 0)
  const reasons = Object.fromEntries(shared)
  const labelOf = (flag: string): string | undefined => {
    const names = sharing(reasons[flag]).map(({ name }) => name)
    return names.length === components.length ? reasons[flag] : `${reasons[flag]} (${names.join(', ')})`
  }
  return groupedList(Object.keys(reasons), labelOf, code)
}
