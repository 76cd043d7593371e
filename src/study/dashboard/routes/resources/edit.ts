/** YAML editing. Only the fields that the user changed are written, so masked values and other writers' fields are kept. */

import { CodedError, messageOf } from '../../../../base/errors.js'
import { isRecord } from '../../../../base/records.js'
import type { Unstructured } from '../../../../cluster/threads/handle/kinds.js'
import { exactJson } from '../../../../kubernetes/api/codec/exact-json.js'
import { parseYamlDocuments } from '../../../../kubernetes/api/codec/yaml.js'
import { toYaml } from '../../../../kubernetes/api/codec/yaml-text.js'
import { equalJson } from '../../../../kubernetes/api/patch/json-patch.js'
import { pathOf } from '../../../../kubernetes/client/resources.js'
import type { Edit, Review, Seen } from '../../protocol/resources.js'
import { requireText } from '../route.js'
import { merge } from './merge.js'
import type { Scope } from './scope.js'
import { masked, rejectPlaceholders } from './secrets.js'
import { contentOf, onCurrent, requireSameObject, seenOf, writeIfUnchanged } from './seen.js'

export function yamlOf(object: Unstructured, reveal: boolean, before = object): string {
  const shown = reveal ? object : masked(object, before)
  const { managedFields: _, ...metadata } = shown.metadata
  return toYaml({ ...shown, metadata })
}

function parse(text: string): Unstructured {
  try {
    const [document, second] = parseYamlDocuments(text)
    if (document?.strict[0]) throw new Error(document.strict[0])
    if (second || !isRecord(document?.value) || !isRecord(document.value['metadata'])) throw new Error('expected one object with metadata')
    return document.value as Unstructured
  } catch (error) {
    throw new CodedError('BadRequest', messageOf(error))
  }
}

/** Returns the current object with the edit applied. It keeps its uid and version, which make the update conditional. */
function applyEdit(object: Unstructured, edit: Edit): { edited: Unstructured; conflicts: readonly string[] } {
  const original = parse(requireText(edit.original, 'original'))
  requireSameObject(object, original.metadata.uid)
  const typed = parse(requireText(edit.edited, 'edited'))
  const { value, conflicts } = merge({
    original,
    edited: { ...typed, metadata: { ...typed.metadata, ...seenOf(original) } },
    current: object,
  })
  const edited = value as Unstructured
  rejectPlaceholders(edited)
  // A masked value always differs from the current one.
  const isOutdated = original.metadata.resourceVersion !== object.metadata.resourceVersion
  return { edited, conflicts: isOutdated ? conflicts : [] }
}

/** An update, because the error for an invalid patch quotes the whole object, also of a Secret. */
async function write({ connection, resource, object, options }: Scope, edited: Unstructured, dryRun: boolean): Promise<Unstructured> {
  const query = `fieldManager=troupe-dashboard&fieldValidation=Strict${dryRun ? '&dryRun=All' : ''}`
  const path = `${pathOf(resource, options.namespace, object.metadata.name)}?${query}`
  const body = Buffer.from(exactJson(edited))
  return (await connection.client.raw(
    { method: 'PUT', path, headers: { 'content-type': 'application/json' }, body },
    options,
  )) as Unstructured
}

export function review(scope: Scope, edit: Edit & { reveal?: boolean }): Promise<Review> {
  const reveal = edit.reveal === true
  return onCurrent(scope, async (current) => {
    const { edited, conflicts } = applyEdit(current, edit)
    const after = yamlOf(await write(scope, edited, true), reveal, current)
    return { before: yamlOf(current, reveal), after, conflicts, seen: seenOf(current) }
  })
}

export function save(scope: Scope, edit: Edit & { seen: Seen }): Promise<undefined> {
  const statusIn = (text: unknown): unknown => parse(requireText(text, 'YAML')).status
  const editsStatus = !equalJson(statusIn(edit.original), statusIn(edit.edited))
  const partOf = (object: Unstructured): unknown => [contentOf(object), editsStatus && object.status]
  return writeIfUnchanged(scope, edit.seen, partOf, (current) => write(scope, applyEdit(current, edit).edited, false))
}
