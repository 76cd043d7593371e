/**
 * Decodes a JSON, YAML or protobuf request body into an object of the expected kind. Errors match those of apiserver's create and update
 * handlers and the versioning codec.
 */

import { unreachable } from '../../../base/assert.js'
import { minorOf } from '../../../base/kubernetes-version.js'
import { readCustom } from '../custom/read.js'
import { apiVersionOf, type GroupVersionKind, type KubeObject } from '../meta/object.js'
import { ApiError, badRequest } from '../meta/status.js'
import type { Registry } from '../registry.js'
import type { ObjectSchema } from '../schema/types.js'
import { field, invalid, invalidObject } from '../validation/field-path.js'
import { quoted } from '../validation/go-text.js'
import { conversionError } from './conversion-error.js'
import { DecodeError, type DecodeResult, decodeValue } from './decode.js'
import { exactJson } from './exact-json.js'
import { internalPackage } from './go-names.js'
import { JsonSyntaxError, type JsonText, NumberLiteral, parseJson } from './json-text.js'
import { withoutEmbeddedStructs } from './layout.js'
import { decodeProtobuf, ProtobufError } from './protobuf.js'
import { parseYaml, YamlError } from './yaml.js'

export type BodyFormat = 'json' | 'yaml' | 'protobuf'
export type FieldValidation = 'Ignore' | 'Warn' | 'Strict'

/** The kind that a body is expected to have. */
export interface BodyTarget {
  readonly gvk: GroupVersionKind
  readonly schema: ObjectSchema
  /** Accepts the kind in any group and version. Clients send DeleteOptions with the apiVersion of every group. */
  readonly anyGroupVersion?: boolean
  /** Other versions of the group that have the same schema as `gvk`. */
  readonly equalVersions?: readonly string[]
  /** Leaves a custom resource's nulls to validation instead of pruning them, as an apply does. */
  readonly keepsNulls?: boolean
}

export interface Body {
  readonly object: KubeObject
  /** Messages for Warning headers. Empty unless field validation is Warn. */
  readonly warnings: readonly string[]
}

/** Decodes a request body. Throws a 400 ApiError. */
export function decodeBody(
  bytes: Uint8Array,
  format: BodyFormat,
  target: BodyTarget,
  registry: Registry,
  validation: FieldValidation,
): Body {
  const document = readDocument(bytes, format, target)
  const gvk = withDefaults(document.gvk, target.gvk)
  const { object, strict } = decodeDocument(document, gvk, target, registry)
  if (validation === 'Strict' && strict.length > 0) throw cannotBeHandled(gvk, target, `strict decoding error: ${strict.join(', ')}`)
  return { object, warnings: validation === 'Warn' ? strict : [] }
}

/** A body that cannot be decoded as the expected kind. `message` includes the kind, and `why` is only the cause. */
export class UndecodableBody extends ApiError {
  readonly why: string
  constructor(message: string, why: string) {
    super(400, 'BadRequest', message)
    this.why = why
  }
}

/** Like decodeBody(), for a parsed value such as a patched object or an applied configuration. Throws a 400 ApiError. */
export function decodeObject(value: unknown, target: BodyTarget, registry: Registry, validation: FieldValidation): Body {
  const { object, strict, gvk } = decodeLoosely(value, target, registry)
  if (validation === 'Strict' && strict.length > 0) throw cannotBeHandled(gvk, target, `strict decoding error: ${strict.join(', ')}`)
  return { object, warnings: validation === 'Warn' ? strict : [] }
}

/** Like decodeObject(), but returns the strict decoding errors to the caller. Throws UndecodableBody or another 400 ApiError. */
export function decodeLoosely(
  value: unknown,
  target: BodyTarget,
  registry: Registry,
): { readonly object: KubeObject; readonly strict: readonly string[]; readonly gvk: GroupVersionKind } {
  const bytes = (): Uint8Array => new TextEncoder().encode(exactJson(value))
  const document: Document = { gvk: interpret(value, target, bytes), text: { value, repeated: new Map() }, strict: [], bytes }
  const gvk = withDefaults(document.gvk, target.gvk)
  return { ...decodeDocument(document, gvk, target, registry), gvk }
}

/** Keeps a byte order mark, as Go does. */
const textOf = (bytes: Uint8Array): string => new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes)

interface Document {
  /** The group, version and kind in the body. Missing parts are ''. */
  readonly gvk: GroupVersionKind
  readonly text?: JsonText
  readonly protobuf?: Uint8Array
  /** Strict decoding errors from the parser: duplicate keys in a YAML mapping. */
  readonly strict: readonly string[]
  readonly bytes: () => Uint8Array
}

function readDocument(bytes: Uint8Array, format: BodyFormat, target: BodyTarget): Document {
  try {
    switch (format) {
      case 'json': {
        const text = parseJson(textOf(bytes))
        return { gvk: interpret(text.value, target, () => bytes), text, strict: [], bytes: () => bytes }
      }
      case 'yaml': {
        const { value, strict } = parseYaml(textOf(bytes))
        return { gvk: interpret(value, target, () => bytes), text: { value, repeated: new Map() }, strict, bytes: () => bytes }
      }
      case 'protobuf': {
        const { apiVersion, kind, raw } = decodeProtobuf.envelope(bytes)
        return { gvk: { ...groupVersionOf(apiVersion, target, () => bytes), kind }, protobuf: raw, strict: [], bytes: () => bytes }
      }
      default:
        return unreachable(format)
    }
  } catch (error) {
    if (error instanceof JsonSyntaxError) throw unrecognized(target, `couldn't get version/kind; json parse error: ${error.message}`, bytes)
    if (error instanceof YamlError || error instanceof ProtobufError) throw unrecognized(target, error.message, bytes)
    throw error
  }
}

/** Reads apiVersion and kind from a parsed body (apimachinery's SimpleMetaFactory). */
function interpret(value: unknown, target: BodyTarget, bytes: () => Uint8Array): GroupVersionKind {
  const reject = (what: unknown, where: string): never => {
    const found = Array.isArray(what)
      ? 'array'
      : what instanceof NumberLiteral || typeof what === 'bigint'
        ? 'number'
        : typeof what === 'boolean'
          ? 'bool'
          : typeof what
    throw unrecognized(target, `couldn't get version/kind; json parse error: json: cannot unmarshal ${found} into Go ${where}`, bytes())
  }
  if (value === null) return { group: '', version: '', kind: '' }
  const shape = 'value of type struct { APIVersion string "json:\\"apiVersion,omitempty\\""; Kind string "json:\\"kind,omitempty\\"" }'
  if (typeof value !== 'object' || Array.isArray(value) || value instanceof NumberLiteral) return reject(value, shape)
  const { apiVersion, kind } = value as { apiVersion?: unknown; kind?: unknown }
  if (apiVersion !== undefined && apiVersion !== null && typeof apiVersion !== 'string')
    return reject(apiVersion, 'struct field .apiVersion of type string')
  if (kind !== undefined && kind !== null && typeof kind !== 'string') return reject(kind, 'struct field .kind of type string')
  return { ...groupVersionOf(apiVersion ?? '', target, bytes), kind: kind ?? '' }
}

/** apimachinery's ParseGroupVersion. */
function groupVersionOf(apiVersion: string, target: BodyTarget, bytes: () => Uint8Array): { group: string; version: string } {
  const parts = apiVersion.split('/')
  if (apiVersion === '' || apiVersion === '/') return { group: '', version: '' }
  const [first = '', second = ''] = parts
  if (parts.length === 1) return { group: '', version: first }
  if (parts.length === 2) return { group: first, version: second }
  throw unrecognized(target, `unexpected GroupVersion string: ${apiVersion}`, bytes())
}

function withDefaults(gvk: GroupVersionKind, defaults: GroupVersionKind): GroupVersionKind {
  const kind = gvk.kind || defaults.kind
  if (gvk.version === '' && (gvk.group === '' || gvk.group === defaults.group))
    return { group: defaults.group, version: defaults.version, kind }
  return { ...gvk, kind }
}

function decodeDocument(
  document: Document,
  gvk: GroupVersionKind,
  target: BodyTarget,
  registry: Registry,
): { object: KubeObject; strict: readonly string[] } {
  if (target.schema.custom) checkCustom(document, target)
  const sameVersion = gvk.version === target.gvk.version || target.equalVersions?.includes(gvk.version) === true
  const same = gvk.group === target.gvk.group && sameVersion && gvk.kind === target.gvk.kind
  const schema = same || (target.anyGroupVersion && gvk.kind === target.gvk.kind) ? target.schema : registry.schemaOf(gvk)
  if (!schema) {
    const apiVersion = apiVersionOf(gvk)
    throw cannotBeHandled(
      gvk,
      target,
      `no kind ${quoted(gvk.kind)} is registered for version ${quoted(apiVersion)} in scheme "${schemeOf(target.gvk.group)}"`,
    )
  }
  const { object, strict } = decodeFields(document, schema, gvk, target, registry)
  const unconvertible = conversionError(gvk, object)
  if (unconvertible) throw cannotBeHandled(gvk, target, unconvertible)
  if (gvk.kind !== target.gvk.kind)
    throw cannotBeHandled(
      gvk,
      target,
      `converting (${schema.goType ?? gvk.kind}) to (${internalPackage(target.gvk.group)}.${target.gvk.kind}): unknown conversion`,
    )
  if (!same && !target.anyGroupVersion)
    throw badRequest(
      `the API version in the data (${apiVersionOf(gvk)}) does not match the expected API version (${apiVersionOf(target.gvk)})`,
    )
  const { apiVersion: _, kind: __, ...rest } = object
  const metadata = (rest['metadata'] ?? {}) as KubeObject['metadata']
  return {
    object: {
      apiVersion: apiVersionOf(gvk),
      kind: gvk.kind,
      ...rest,
      ...(schema.fields.has('metadata') ? { metadata } : {}),
    } as KubeObject,
    strict: [...document.strict, ...strict],
  }
}

/** In a release build, a scheme is named after the line that creates it. */
function schemeOf(group: string): string {
  if (group === 'apiextensions.k8s.io') return 'pkg/apiserver/apiserver.go:55'
  return group === 'apiregistration.k8s.io' ? 'pkg/apiserver/scheme/scheme.go:28' : 'pkg/api/legacyscheme/scheme.go:30'
}

function decodeFields(
  document: Document,
  schema: ObjectSchema,
  gvk: GroupVersionKind,
  target: BodyTarget,
  { kubernetesVersion }: Registry,
): DecodeResult {
  try {
    if (document.protobuf) return { object: decodeProtobuf.message(document.protobuf, schema), strict: [] }
    if (schema.custom) return readCustom(document.text?.value, schema.custom, document.text?.repeated, target.keepsNulls)
    return decodeValue(document.text?.value, schema, document.text?.repeated)
  } catch (error) {
    if (!(error instanceof DecodeError || error instanceof ProtobufError)) throw error
    throw cannotBeHandled(gvk, target, minorOf(kubernetesVersion) < 35 ? withoutEmbeddedStructs(error.message) : error.message)
  }
}

const cannotBeHandled = (gvk: GroupVersionKind, target: BodyTarget, why: string): ApiError =>
  new UndecodableBody(`${gvk.kind} in version ${quoted(gvk.version)} cannot be handled as a ${target.gvk.kind}: ${why}`, why)

/** Checks that a custom resource has the expected apiVersion and kind, which are not defaulted. Throws 400, or 422 for a wrong kind. */
function checkCustom({ gvk, text, bytes }: Document, target: BodyTarget): void {
  if (gvk.kind === '') {
    const body = bytes()
    throw unrecognized(target, `Object 'Kind' is missing in '${textOf(body)}'`, body)
  }
  const { apiVersion, metadata } = (text?.value ?? {}) as { readonly apiVersion?: unknown; readonly metadata?: { readonly name?: unknown } }
  if (apiVersion === null) throw cannotBeHandled(gvk, target, '.apiVersion accessor error: <nil> is of the type <nil>, expected string')
  const given = apiVersionOf(gvk)
  const expected = apiVersionOf(target.gvk)
  if (given !== expected) throw badRequest(`the API version in the data (${given}) does not match the expected API version (${expected})`)
  if (gvk.kind === target.gvk.kind) return
  throw invalidObject(gvk, String(metadata?.name ?? ''), [invalid(field('kind'), gvk.kind, `must be ${target.gvk.kind}`)])
}

const unrecognized = (target: BodyTarget, why: string, bytes: Uint8Array): ApiError =>
  badRequest(`the object provided is unrecognized (must be of type ${target.gvk.kind}): ${why} (${summary(bytes)})`)

const summaryBytes = 30

/** Returns the start of a body for error messages, like apiserver's summarizeData: text for JSON, hexadecimal otherwise. */
function summary(bytes: Uint8Array): string {
  if (bytes.length === 0) return '<empty>'
  const head = bytes.slice(0, summaryBytes)
  const more = bytes.length > summaryBytes ? ' ...' : ''
  if (head[0] === 0x7b) return new TextDecoder().decode(head) + more
  return Array.from(head, (byte) => byte.toString(16).padStart(2, '0')).join('') + more
}
