/** Ingress: pkg/registry/networking/ingress/strategy.go. */
import type { Strategy } from '../../kind.js'
import { tablePrinter } from '../../printers/cells.js'
import { ingressRow } from '../../printers/networking.js'
import type { Ingress } from '../../types/networking-v1.js'
import { validateIngress, validateIngressStatusUpdate, validateIngressUpdate } from '../../validation/networking/ingress.js'
import { loadBalancerWarnings } from '../core/service-warnings.js'

const classAnnotation = 'kubernetes.io/ingress.class'

export const ingressStrategy: Strategy<Ingress> = {
  validate: validateIngress,
  validateUpdate: validateIngressUpdate,
  validateStatusUpdate: validateIngressStatusUpdate,
  hasGeneration: true,
  warnings: ({ metadata }, old) =>
    old || metadata.annotations?.[classAnnotation] === undefined
      ? []
      : [`annotation "${classAnnotation}" is deprecated, please use 'spec.ingressClassName' instead`],
  statusWarnings: loadBalancerWarnings,
  ...tablePrinter('Ingress', ingressRow),
}
