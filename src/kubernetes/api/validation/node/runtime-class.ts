/** Validates RuntimeClasses. The handler is immutable. */
import { repeats } from '../../../../base/lists.js'
import type { RuntimeClass } from '../../types/node-v1.js'
import { each, immutable, requiredString } from '../checks.js'
import { validateContainerResources } from '../core/resources.js'
import { tolerationIdentity, validateTolerations } from '../core/scheduling.js'
import { duplicate, type FieldError, field } from '../field-path.js'
import { isDns1123Label } from '../names.js'
import { validateLabels } from '../object-meta.js'

export function validateRuntimeClass({ handler, overhead, scheduling }: RuntimeClass): FieldError[] {
  const at = field('scheduling', 'tolerations')
  const list = scheduling?.tolerations ?? []
  const isRepeat = repeats(list.map(tolerationIdentity))
  return [
    ...requiredString(handler, field('handler'), isDns1123Label),
    ...(overhead ? validateContainerResources({ limits: overhead.podFixed }, field('overhead'), { claims: new Set() }) : []),
    ...validateLabels(scheduling?.nodeSelector, field('scheduling', 'nodeSelector')),
    ...validateTolerations(list, at),
    ...each(list, at, (item, itemPath, i) => {
      const { key = '', operator = '', value = '', effect = '', tolerationSeconds } = item
      const reported = { Key: key, Operator: operator, Value: value, Effect: effect, TolerationSeconds: tolerationSeconds ?? null }
      return isRepeat[i] ? [duplicate(itemPath, reported)] : []
    }),
  ]
}

export const validateRuntimeClassUpdate = (object: RuntimeClass, old: RuntimeClass): FieldError[] => [
  ...validateRuntimeClass(object),
  ...immutable(object.handler ?? '', old.handler ?? '', field('handler')),
]
