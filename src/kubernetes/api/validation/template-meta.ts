/** Validates the metadata of a claim template, which may have only labels and annotations (ValidateTemplateObjectMeta). */
import { metadataFields, type ObjectMeta } from '../meta/object.js'
import { type FieldError, type FieldPath, forbiddenField } from './field-path.js'
import { validateAnnotations, validateLabels } from './object-meta.js'

const others = metadataFields.filter((name) => name !== 'labels' && name !== 'annotations')

export const validateTemplateMeta = (meta: Partial<ObjectMeta> = {}, path: FieldPath): FieldError[] => [
  ...validateAnnotations(meta.annotations, path.child('annotations')),
  ...validateLabels(meta.labels, path.child('labels')),
  ...others
    .filter((name) => meta[name] !== undefined && meta[name] !== '')
    // Upstream's error path spells this field "uID".
    .map((name) => forbiddenField(path.child(name === 'uid' ? 'uID' : name), 'cannot be set')),
]
