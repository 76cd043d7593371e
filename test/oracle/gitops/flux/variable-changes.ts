/** Changes to the `postBuild` variables of a Kustomization, and to their uses. */
import { object } from '../../../finders/manifests/gitops-samples.js'
import type { Change, Draft } from './draft.js'

const setPostBuild = (postBuild: object | undefined) => (d: Draft) => Object.assign(d.apps.spec, { postBuild })
const withColor = setPostBuild({ substitute: { COLOR: 'Blue', EMPTY: '' } })
const variable = (expression: string): string => `\${${expression}}`

/** Adds a ConfigMap whose name shows the value of the expression. */
const addNamed = (d: Draft, expression: string) => d.add(d.configMap(`of-${variable(expression)}`))

function withVariablesFrom(d: Draft) {
  const kind = d.random.pick(['ConfigMap', 'Secret'])
  const source = object('v1', kind, `${d.id}-vars`, 'flux-system', { [kind === 'Secret' ? 'stringData' : 'data']: { COLOR: 'red' } })
  setPostBuild({ substituteFrom: [{ kind, name: source.metadata.name }] })(d)
  return d.add(source, 'clusters/main')
}

export const variableChanges: Record<string, Change> = {
  variable: { prepare: withColor, change: (d) => addNamed(d, d.random.pick(['COLOR,,', 'COLOR:1:2', 'COLOR/B/g', '#COLOR', 'COLOR'])) },
  'variable-default': {
    prepare: withColor,
    change: (d) => addNamed(d, d.random.pick(['SIZE:=big', 'SIZE:-big', 'EMPTY:=big', 'SIZE=big'])),
  },
  'variable-undefined': { prepare: withColor, change: (d) => Object.assign(d.settings.data, { color: `is ${variable('COLOUR')}` }) },
  'variable-escaped': { prepare: withColor, change: (d) => Object.assign(d.settings.data, { script: `echo $${variable('HOME')} $USER` }) },
  'variable-unclosed': { prepare: withColor, change: (d) => Object.assign(d.settings.data, { script: 'echo ${COLOR' }) },
  'variable-opt-out': {
    prepare: withColor,
    change(d) {
      d.settings.data.script = `echo ${variable('HOME')}`
      d.mark(d.settings, 'substitute', d.random.pick(['disabled', 'disabled', 'Disabled']))
    },
  },
  'variable-becomes-number': {
    prepare: setPostBuild({ substitute: { PORT: '80' } }),
    change: (d) => Object.assign(d.settings.data, { port: variable('PORT') }),
  },
  'variable-in-key': {
    prepare: setPostBuild({ substitute: { DOMAIN: 'example.com' } }),
    change: (d) => Object.assign(d.settings.metadata, { labels: { [`${variable('DOMAIN')}/team`]: 'shop' } }),
  },
  'variable-name-invalid': { change: setPostBuild({ substitute: { 'cluster-name': 'main' } }) },
  'variable-not-text': { change: setPostBuild({ substitute: { COUNT: 2 } }) },
  'variable-without-post-build': { prepare: setPostBuild(undefined), change: (d) => addNamed(d, 'SIZE:=big') },
  'variable-strategy': {
    prepare: (d) => setPostBuild({ substituteStrategy: d.random.pick(['Always', 'Always', 'WithVariables']) })(d),
    change: (d) => Object.assign(d.web.spec, { replicas: variable('COUNT:=2') }),
  },
  'variable-from': { prepare: withVariablesFrom, change: (d) => addNamed(d, d.random.pick(['COLOR', 'COLOR', 'COLOUR'])) },
  'variable-from-overridden': {
    prepare: (d) => withVariablesFrom(d) && addNamed(d, 'COLOR'),
    change: (d) => Object.assign(d.apps.spec.postBuild, { substitute: { COLOR: 'green' } }),
  },
  'variable-from-optional': {
    prepare: withVariablesFrom,
    change: (d) => d.apps.spec.postBuild.substituteFrom.push({ kind: 'ConfigMap', name: 'overrides', optional: true }),
  },
  'variable-from-misspelled': {
    prepare: withVariablesFrom,
    change: (d) => Object.assign(d.apps.spec.postBuild.substituteFrom[0], { name: `${d.id}-vras` }),
  },
  'variable-from-removed': { prepare: withVariablesFrom, change: (d, source) => d.remove(source) },
}
