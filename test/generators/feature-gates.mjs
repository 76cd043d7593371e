#!/usr/bin/env node
/**
 * Generates src/kubernetes/api/generated/feature-gates.ts from the Go tables that upstream's versioned_feature_list.yaml is made from. The YAML lacks
 * client-go's gates and the dependencies, and names some gates by their Go constants. Each argument is a served release and its source
 * folder of k8s.io/kubernetes, oldest first. Run it by hand when a release is added or dropped:
 *
 *   node test/generators/feature-gates.mjs 1.34=DIR 1.35=DIR 1.36=DIR
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

const files = [
  'pkg/features/kube_features.go',
  ...[
    'apiserver/pkg/features/kube_features.go',
    'apiextensions-apiserver/pkg/features/kube_features.go',
    'controller-manager/pkg/features/kube_features.go',
    'component-base/logs/api/v1/kube_features.go',
    'component-base/metrics/features/kube_features.go',
    'component-base/zpages/features/kube_features.go',
    'client-go/features/known_features.go',
  ].map((file) => `staging/src/k8s.io/${file}`),
]
const minor = (version) => Number(version.split('.')[1])
const stateAt = (history, version) => history.findLast((step) => minor(step.version) <= minor(version))?.state

/** Returns one release's gates by name. A table without versions, as client-go had until 1.34, gives steps without a version. */
function readRelease(directory) {
  const text = files.map((file) => readFileSync(join(directory, file), 'utf8').replace(/\/\/.*/g, '')).join('\n')
  const names = new Map(
    [...text.matchAll(/(\w+)\s+(?:featuregate\.Feature\s+|Feature\s+)?= (?:featuregate\.Feature\()?"(\w+)"/g)].map(([, id, name]) => [
      id,
      name,
    ]),
  )
  const nameOf = (id) => names.get(id) ?? fail(`${directory}: no constant ${id}`)
  const gates = new Map()
  for (const [, id, body] of text.matchAll(/(\w+):\s*(\{(?:\s*\{Version[^}]*\},?)+\s*\}|\{Default[^}]*\})/g))
    gates.set(nameOf(id), { history: body.match(/\{[^{}]*\}/g).map(readStep), needs: [] })
  const dependencies = /^var defaultKubernetesFeatureGateDependencies.*\n([\s\S]*?)^\}/m.exec(text)?.[1]
  for (const [, id, list] of (dependencies ?? '').matchAll(/(\w+):\s*\{([^}]+)\}/g))
    gates.get(nameOf(id)).needs = list.split(',').map((need) => nameOf(/(\w+)\)?\s*$/.exec(need)[1]))
  return gates
}

function readStep(text) {
  if (text.includes('MinCompatibilityVersion')) fail(`the table has no notation for ${text}`)
  const stage = /PreRelease: (?:featuregate\.)?(\w+)/.exec(text)?.[1] ?? fail(`no stage in ${text}`)
  const state = [stage, /\bDefault: true/.test(text) ? 'on' : 'off', ...(/LockToDefault: true/.test(text) ? ['locked'] : [])].join(' ')
  return { version: /MustParse\("([\d.]+)"\)/.exec(text)?.[1], state }
}

function fail(message) {
  throw new Error(message)
}

const releases = process.argv.slice(2).map((argument) => {
  const [version, directory] = argument.split('=')
  return { version, gates: readRelease(directory) }
})

/** Upstream sometimes rewrites a gate's past. For each served release, that release's own table decides. */
function line(name) {
  const having = releases.filter(({ gates }) => gates.has(name))
  const versioned = having.find(({ gates }) => gates.get(name).history[0].version).gates.get(name).history
  const history = versioned.filter(({ version }) => minor(version) <= minor(having[0].version))
  for (const { version, gates } of having) {
    const own = gates.get(name).history
    const state = own[0].version ? stateAt(own, version) : own[0].state
    if (state !== stateAt(history, version)) history.push({ version, state })
  }
  const needs = having.flatMap(({ version, gates }) => {
    const list = gates.get(name).needs.toSorted()
    return list.length > 0 ? [`'${version}': '${list.join(' ')}'`] : []
  })
  const removed = releases[releases.indexOf(having.at(-1)) + 1]?.version
  const fields = [
    `history: '${history.map(({ version, state }) => `${version} ${state}`).join(', ')}'`,
    ...(having[0] === releases[0] ? [] : [`added: '${having[0].version}'`]),
    ...(removed ? [`removed: '${removed}'`] : []),
    ...(needs.length > 0 ? [`needs: { ${needs.join(', ')} }`] : []),
  ]
  return `  ${name}: { ${fields.join(', ')} },`
}

const names = [...new Set(releases.flatMap(({ gates }) => [...gates.keys()]))].sort()
writeFileSync(
  'src/kubernetes/api/generated/feature-gates.ts',
  `/** Upstream's feature gates. Made by test/generators/feature-gates.mjs; do not edit. Notation: src/kubernetes/api/gates/history.ts. */
export const featureGates = {
${names.map(line).join('\n')}
}
`,
)
