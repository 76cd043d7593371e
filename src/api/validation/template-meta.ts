/** Validates the metadata of a claim template, which may have only labels and annotations (ValidateTemplateObjectMeta). */
import type { ObjectMeta } from '../meta/object.js'
import { same } from './checks.js'
import { type FieldError, type FieldPath, forbiddenField } from './field-path.js'
import { validateAnnotations, validateLabels } from './object-meta.js'

const others: readonly (keyof ObjectMeta)[] = [
  'name',
  'generateName',
  'namespace',
  'selfLink',
  'uid',
  'resourceVersion',
  'generation',
  'creationTimestamp',
  'deletionTimestamp',
  'deletionGracePeriodSeconds',
  'ownerReferences',
  'finalizers',
  'managedFields',
]

export const validateTemplateMeta = (meta: Partial<ObjectMeta> = {}, path: FieldPath): FieldError[] => [
  ...validateAnnotations(meta.annotations, path.child('annotations')),
  ...validateLabels(meta.labels, path.child('labels')),
  ...others
    .filter((name) => !same(meta[name], undefined) && meta[name] !== '')
    // Upstream's error path spells this field "uID".
    .map((name) => forbiddenField(path.child(name === 'uid' ? 'uID' : name), 'cannot be set')),
]
