/** IngressClass: pkg/registry/networking/ingressclass/strategy.go and SetDefaults_IngressClass. */
import type { Strategy } from '../../kind.js'
import { tablePrinter } from '../../printers/cells.js'
import { ingressClassRow } from '../../printers/networking.js'
import type { IngressClass } from '../../types/networking-v1.js'
import { validateIngressClass, validateIngressClassUpdate } from '../../validation/networking/ingress-class.js'

export const ingressClassStrategy: Strategy<IngressClass> = {
  validate: validateIngressClass,
  validateUpdate: validateIngressClassUpdate,
  applyDefaults: ({ spec }) => {
    if (spec?.parameters) spec.parameters.scope ??= 'Cluster'
  },
  hasGeneration: true,
  ...tablePrinter('IngressClass', ingressClassRow),
}
