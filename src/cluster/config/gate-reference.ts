/** Generates docs/reference/feature-gates.md from the table of gates and their classification. */
import { apiGates, gatedResources } from '../../api/gates/apis.js'
import { podSpecFields, resourceFields } from '../../api/gates/fields.js'
import { type GateName, gateAt, gateTable } from '../../api/gates/history.js'
import { defaultKubernetesVersion, kubernetesVersions } from '../../base/kubernetes-version.js'
import { followsApiServer } from './feature-gates.js'
import {
  componentsOf,
  type GateComponent,
  gateComponents,
  notImplemented,
  reasonIn,
  requiredApis,
  whileOff,
  withoutEffect,
} from './gate-effects.js'

const names = Object.keys(gateTable) as GateName[]

export function gatesPage(): string {
  const implemented = names.filter((name) => componentsOf(name).length > 0)
  const others = names.filter((name) => !implemented.includes(name))
  const ignored = others.filter((name) => reasonIn(withoutEffect, name))
  const missing = others.filter((name) => reasonIn(notImplemented, name))
  const locked = others.filter((name) => !ignored.includes(name) && !missing.includes(name))
  return `# Feature gates

The cluster's Kubernetes version decides which gates exist, their defaults and their locks. As upstream, each component has its own
[\`feature-gates\` flag](flags.md). This page is generated from the table of gates.

\`\`\`sh
troupe up --kube-apiserver-arg feature-gates=PodLevelResources=false,InPlacePodLevelResourcesVerticalScaling=false
\`\`\`

- Any gate that is not locked can be turned off. Turning on a gate that Troupe does not implement is refused by name, also when
  \`AllAlpha=true\` or \`AllBeta=true\` does it.
- An unknown gate, a change to a locked one and a missing dependency get upstream's errors. Kubernetes 1.34 has no dependencies.
- A gate given by name gets a warning if it has no effect in any component that it was given to.
- The API server drops the fields of a gate that is off, unless the object already used the feature. Quota, limit ranges, autoscalers and
  volume binding still count a field that was kept.
- The API server, controller manager and scheduler also take names with the prefix \`kube:\`.

Two rules differ from upstream's, so that one flag is enough:

- These gates come on with their API version (\`--runtime-config\`), and cannot be on without it: ${Object.keys(apiGates).join(', ')}.
- When the API server turns off one of those, or ${followsApiServer.join(', ')}, the other components follow.

## Implemented

${table('While it is off', implemented, effects)}
## Without effect

Both values are accepted, unless the gate is locked.

${table('Why', ignored, (name) => reasonIn(withoutEffect, name))}
## Not implemented

Troupe behaves as if these were off. One that is off by default cannot be turned on.

${table('Why', missing, (name) => reasonIn(notImplemented, name))}
## Always locked

${locked.join(', ')}.
`
}

function table(heading: string, gates: readonly GateName[], describe: (name: GateName) => string | undefined): string {
  const rows = gates.map((name) => [name, ...kubernetesVersions.map((version) => stateOf(name, version)), describe(name)])
  const head = ['Gate', ...kubernetesVersions, heading]
  return [head, head.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |\n`).join('')
}

function stateOf(...at: Parameters<typeof gateAt>): string {
  const state = gateAt(...at)
  return state ? `${state.stage}, ${state.isLocked ? 'locked ' : ''}${state.isOn ? 'on' : 'off'}` : ''
}

function effects(name: GateName): string {
  const lacking = reasonIn(notImplemented, name)
  const needs = Object.values(gateTable[name].needs ?? {}).at(-1)
  const behaviours = Object.entries(whileOff[name] ?? {}).map(
    ([component, text]) => `${gateComponents[component as GateComponent]} ${text}`,
  )
  const sentences = [
    ...droppedFields(name),
    ...(gatedResources[name]?.map((resource) => `\`${resource.slice(resource.indexOf('/') + 1)}\` is not served`) ?? []),
    ...(behaviours.length > 0 ? [behaviours.join('; ')] : []),
    ...(needs ? [`To be on, it needs ${needs.replaceAll(' ', ', ')}`] : []),
    ...(requiredApis[name] ? [`It can be on only in ${defaultKubernetesVersion}, with \`${requiredApis[name]}\``] : []),
    ...(lacking ? [`Even when it is on, ${lacking}`] : []),
  ]
  return `${sentences.join('. ')}.`
}

/** Names each field by the last step of its path. */
function droppedFields(name: GateName): string[] {
  const lists = [['pod specs', podSpecFields] as const, ...Object.entries(resourceFields)]
  const dropped = lists.flatMap(([resource, list]) => {
    const paths = list.flatMap(({ gate, paths }) => (gate === name ? paths : []))
    const fields = new Set(paths.flatMap((path) => path.slice(path.lastIndexOf('.') + 1).split('|')))
    const where = `${paths.every((path) => path.startsWith('status.')) ? 'the status of ' : ''}${resource.slice(resource.indexOf('/') + 1)}`
    return fields.size > 0 ? `${[...fields].map((field) => `\`${field}\``).join(', ')} in ${where}` : []
  })
  return dropped.length > 0 ? [`Dropped: ${dropped.join('; ')}`] : []
}
