/** The classified fields of each kind of Flux or Argo CD object. */
import { getOwn } from '../../../../base/records.js'
import { groupKindOf } from '../../../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { argoKinds } from './argo.js'
import type { Classification } from './classification.js'
import { fluxKinds } from './flux.js'

/** Keyed as by groupKindOf(). */
const classifiedKinds: Readonly<Record<string, Classification>> = { ...argoKinds, ...fluxKinds }

/** Names the fields of the object's spec that are unsupported or unknown. */
export const unsupportedFieldsOf = (object: KubeObject): string[] =>
  getOwn(classifiedKinds, groupKindOf(object))?.unsupportedFields(object['spec']) ?? []
