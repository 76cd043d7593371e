import { horizontalPodAutoscalers } from '../../client/resources.js'
import type { ControllerDefinition } from '../framework/definition.js'

export const horizontalPodAutoscalerDefinition = {
  name: 'horizontal-pod-autoscaler-controller',
  serviceAccount: 'horizontal-pod-autoscaler',
  triggers: [{ resource: horizontalPodAutoscalers }],
} as const satisfies ControllerDefinition
