/** Warns about a Node with kwok's annotation in a cluster that cannot simulate it. The Node is accepted, as kwok itself may run it. */
import { isKwokNode, kwokAnnotation } from '../../api/meta/kwok.js'
import type { AdmissionPlugin } from './plugin.js'

export function kwokWarning(obstacle: string): AdmissionPlugin {
  return {
    name: 'KwokWarning',
    resources: ['nodes'],
    validate({ kind, object, old, warn }) {
      if (kind.group === '' && kind.plural === 'nodes' && isKwokNode(object) && !isKwokNode(old))
        warn(`Troupe does not run Nodes with the annotation ${kwokAnnotation} ${obstacle}`)
    },
  }
}
