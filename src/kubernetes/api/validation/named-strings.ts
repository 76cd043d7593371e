/** Upstream prints a value of a named string type, such as a Protocol, as JSON, which escapes `<`, `>` and `&`. A plain string keeps them. */
import { childType, typeOf } from '../patch/typed-value.js'
import type { ObjectSchema } from '../schema/types.js'
import type { FieldError } from './field-path.js'
import { escapeHtml } from './go-text.js'

/** Escapes the error's value if its field has a named string type, or is a resource name. */
export function withNamedStringEscaped(error: FieldError, schema: ObjectSchema): FieldError {
  let type = typeOf(schema)
  // In older releases, the path for a RuntimeClass repeats the name.
  const path = error.field.replace('tolerations.tolerations', 'tolerations')
  for (const step of path.match(/\[[^\]]*\]|[^.[]+/g) ?? []) {
    if (type.type !== 'list') type = childType(type, step)
    // Some of upstream's paths leave out the index.
    else type = step.startsWith('[') ? type.items : childType(type.items, step)
  }
  // A resource name is reported under its own key. Nearly every enum has a named type, though its path may not be the field's.
  const isNamed = type.type === 'string' ? type.goName || type.format === 'quantity' : error.reason === 'FieldValueNotSupported'
  // A Namespace's finalizers are validated as plain strings.
  if (schema.custom || !isNamed || error.field.startsWith('spec.finalizers')) return error
  return { ...error, detail: error.detail.replace(/^\w+ value: "(?:[^"\\]|\\.)*"/, escapeHtml) }
}
