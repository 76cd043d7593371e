/** Changes to a Kustomization and to what it deploys. */
import type { Change } from './draft.js'

export const kustomizationChanges: Record<string, Change> = {
  'remove-object': { change: (d) => d.remove(d.settings) },
  'immutable-selector': {
    change({ web }) {
      web.spec.selector.matchLabels.tier = 'front'
      web.spec.template.metadata.labels.tier = 'front'
    },
  },
}
