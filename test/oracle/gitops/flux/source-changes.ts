/** Changes to a GitRepository, and to which files it passes on. */
import type { Change, Draft } from './draft.js'

const setSource = ({ source }: Draft, fields: object) => Object.assign(source.spec, fields)
const ignoring = (rules: string) => (d: Draft) => Object.assign(d.tree, { '.sourceignore': rules })

export const sourceChanges: Record<string, Change> = {
  'ignore-file': {
    change: (d) => ignoring(d.random.pick(['configmap-settings.yaml\n', '/apps/configmap-*\n', '**/configmap-s?ttings.y[a]ml\n']))(d),
  },
  'ignore-all-but': { prepare: ignoring('/*\n!/clusters/\n!/infra/\n!/apps/\n'), change: (d) => d.add(d.configMap('extra'), 'apps/more') },
  'ignore-nested': { change: (d) => Object.assign(d.tree, { 'apps/.sourceignore': 'configmap-*\n' }) },
  'ignore-folder': { change: ignoring('/apps/\n') },
  'ignore-field': { change: (d) => setSource(d, { ignore: 'configmap-settings.yaml\n' }) },
  'ignore-field-wins': {
    prepare: (d) => setSource(d, { ignore: '!configmap-settings.yaml\n' }),
    change: ignoring('configmap-settings.yaml\n'),
  },
  'ignore-defaults': {
    prepare(d) {
      d.kustomization = undefined
      if (d.random.chance(0.5)) ignoring('*.md\n')(d)
    },
    change: (d) => Object.assign(d.tree, { 'apps/.sops.yaml': { creation_rules: [] } }),
  },
  'ignore-image': {
    change(d) {
      d.tree['apps/logo.png'] = 'logo'
      d.kustomization = { namespace: d.namespace, configMapGenerator: [{ name: 'logo', files: ['logo.png'] }] }
    },
  },
  'source-misspelled': { change: (d) => Object.assign(d.apps.spec.sourceRef, { name: `${d.id}s` }) },
  'source-in-other-namespace': { change: (d) => Object.assign(d.apps.spec.sourceRef, { namespace: d.namespace }) },
  'source-without-effect': { change: (d) => setSource(d, { interval: '2h', timeout: '2m', provider: 'generic' }) },
  'source-invalid': { change: (d) => setSource(d, d.random.pick([{ interval: undefined }, { url: 'git@example.com:team/fleet.git' }])) },
  'source-sparse': {
    change: (d) => setSource(d, { sparseCheckout: d.random.pick([['clusters'], ['clusters', 'apps', 'infra']]) }),
  },
}
