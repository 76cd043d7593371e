/** Generates docs/reference/feature-gates.md from the table of gates and their classification. */

import { defaultKubernetesVersion, kubernetesVersions } from '../../base/kubernetes-version.js'
import { apiGates } from '../../kubernetes/api/gates/apis.js'
import { type GateName, gateAt, gateTable } from '../../kubernetes/api/gates/history.js'
import { followsApiServer } from './feature-gates.js'
import { componentsOf, newerOnly, notImplemented, reasonIn, requiredApis, withoutEffect } from './gate-effects.js'
import { groupedList } from './reference.js'

const names = Object.keys(gateTable) as GateName[]

export function gatesPage(): string {
  const implemented = names.filter((name) => componentsOf(name).length > 0)
  const others = names.filter((name) => !implemented.includes(name))
  const ignored = others.filter((name) => reasonIn(withoutEffect, name))
  const missing = others.filter((name) => reasonIn(notImplemented, name))
  const locked = others.filter((name) => !ignored.includes(name) && !missing.includes(name))
  return `# Feature gates

Feature gates have the meanings, defaults, locks and dependencies of the cluster's Kubernetes version. Each component has its own
[\`feature-gates\` flag](flags.md). This page is generated.

\`\`\`sh
troupe up --kube-apiserver-arg feature-gates=PodLevelResources=false,InPlacePodLevelResourcesVerticalScaling=false
\`\`\`

## Differences from Kubernetes

- Where they are off by default, these gates come on with their API version (\`runtime-config\`), and cannot be on without it: ${Object.keys(apiGates).join(', ')}.
- Turning one of those off in the API server turns it off in the other components too. The same holds for ${followsApiServer.join(', ')}.
- Turning KubeletFineGrainedAuthz off in the kubelets turns it off in the API server too.
- Without APIServerIdentity, the API server keeps its Lease under another label.
- A gate given by name gets a warning if it has no effect in any component that it was given to.
- Quota, limit ranges, autoscalers and volume binding still count a stored field whose gate is off.
${groupedList(implemented, (name) => requiredApis[name] && `Can be turned on only in ${defaultKubernetesVersion}, with \`${requiredApis[name]}\``)}
- Cannot be turned on before 1.37: ${newerOnly.join(', ')}.

## Implemented

${defaultsTable(implemented)}
Some are only partly implemented:

${groupedList(implemented, (name) => reasonIn(notImplemented, name))}

## Without effect

Both values are accepted, unless the gate is locked.

${groupedList(ignored, (name) => reasonIn(withoutEffect, name))}

## Not implemented

Troupe behaves as if these were off. One that is off by default cannot be turned on, even by \`AllAlpha\` or \`AllBeta\`.

${groupedList(missing, (name) => reasonIn(notImplemented, name))}

## Always locked

${locked.join(', ')}.
`
}

/** Gates share a row if they have the same default in every version. */
function defaultsTable(gates: readonly GateName[]): string {
  const defaultsOf = (name: GateName): string => kubernetesVersions.map((version) => stateOf(name, version)).join(' | ')
  const rows = [...new Set(gates.map(defaultsOf))]
    .sort()
    .map((defaults) => [defaults, gates.filter((name) => defaultsOf(name) === defaults).join(', ')])
  const head = [...kubernetesVersions, 'Gates with these defaults']
  return [head, head.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |\n`).join('')
}

function stateOf(...at: Parameters<typeof gateAt>): string {
  const state = gateAt(...at)
  if (!state) return 'absent'
  return `${state.isLocked ? 'locked ' : ''}${state.isOn ? 'on' : 'off'}`
}
