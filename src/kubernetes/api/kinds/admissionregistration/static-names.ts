/** The names that are reserved for admission configuration loaded from static manifests. */
import { isGateOn } from '../../gates/history.js'
import type { StrategyContext } from '../../kind.js'
import type { ApiObject } from '../../meta/object.js'
import { type FieldError, field, invalid } from '../../validation/field-path.js'

export const staticSuffix = '.static.k8s.io'
const reserved = `names ending with "${staticSuffix}" are reserved for static manifest-based configurations and cannot be managed via the API`

export const staticNameWarnings = ({ metadata }: ApiObject): string[] =>
  metadata.name?.endsWith(staticSuffix) ? [`metadata.name: ${reserved}`] : []

/** Extends the validation of a create. An object that already has such a name can still be updated. */
export function refusingStaticNames<T extends ApiObject>(
  validate: (object: T) => FieldError[],
): (object: T, context: StrategyContext) => FieldError[] {
  return (object, context) => {
    const { name } = object.metadata
    const isRefused = name?.endsWith(staticSuffix) && isGateOn('ManifestBasedAdmissionControlConfig', context)
    return [...validate(object), ...(isRefused ? [invalid(field('metadata.name'), name, reserved)] : [])]
  }
}
