import { conditionIs } from '../../../kubernetes/api/meta/conditions.js'
import type { Unstructured } from './kinds.js'

/** Whether a pod or a node has the condition Ready. */
export const isReady = ({ status }: Unstructured): boolean => conditionIs(status?.conditions, 'Ready', 'True')
