/** Decodes a request body according to its Content-Type. */

import { getOwn } from '../../../base/records.js'
import { type BodyFormat, type BodyTarget, decodeBody, type FieldValidation } from '../../api/codec/body.js'
import type { KubeObject } from '../../api/meta/object.js'
import { ApiError } from '../../api/meta/status.js'
import type { Registry } from '../../api/registry.js'
import type { ApiCall } from '../pipeline/request.js'

const formats: Readonly<Record<string, BodyFormat>> = {
  '': 'json',
  'application/json': 'json',
  'application/yaml': 'yaml',
  'application/vnd.kubernetes.protobuf': 'protobuf',
}
const mediaTypes = ['application/json', 'application/yaml', 'application/vnd.kubernetes.protobuf']

/** Returns the Content-Type without its parameters. */
export function mediaTypeOf(headers: Readonly<Record<string, string>>): string {
  return (headers['content-type'] ?? '').split(';')[0]?.trim().toLowerCase() ?? ''
}

/**
 * Throws 415 for an unsupported media type, including protobuf for custom resources, and 400 if the body is not of the expected kind.
 * Appends warnings to the call. `T` is the generated type of the target's schema.
 */
export function readBody<T = unknown>(
  call: ApiCall,
  target: BodyTarget,
  registry: Registry,
  validation: FieldValidation,
): KubeObject & NoInfer<T> {
  const format = getOwn(formats, mediaTypeOf(call.headers))
  if (format === undefined) throw unsupportedMediaType(mediaTypes)
  const custom = registry.findKind(target.gvk) !== undefined && !registry.schemas.findKind(target.gvk)
  if (format === 'protobuf' && custom) throw unsupportedMediaType(mediaTypes.slice(0, 2))
  const { object, warnings } = decodeBody(call.body, format, target, registry, validation)
  for (const text of warnings) call.warnings.add(text)
  return object as KubeObject & T
}

export function unsupportedMediaType(accepted: readonly string[]): ApiError {
  return new ApiError(
    415,
    'UnsupportedMediaType',
    `the body of the request was in an unknown format - accepted media types include: ${accepted.join(', ')}`,
  )
}
