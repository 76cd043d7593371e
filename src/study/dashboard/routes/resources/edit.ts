/** YAML editing. Only the fields that the user changed are written, so masked values and other writers' fields are kept. */

import { CodedError, messageOf } from '../../../../base/errors.js'
import { isRecord } from '../../../../base/records.js'
import type { Unstructured } from '../../../../cluster/threads/handle/kinds.js'
import { exactJson } from '../../../../kubernetes/api/codec/exact-json.js'
import { parseYamlDocuments } from '../../../../kubernetes/api/codec/yaml.js'
import { toYaml } from '../../../../kubernetes/api/codec/yaml-text.js'
import { pathOf } from '../../../../kubernetes/client/resources.js'
import type { Edit, Review } from '../../protocol/resources.js'
import { requireText } from '../route.js'
import type { Scope } from './scope.js'
import { masked, rejectPlaceholders } from './secrets.js'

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

/** A three-way merge. An edited list replaces the current one. */
function merge(current: unknown, original: unknown, edited: unknown): unknown {
  if (exactJson({ value: original }) === exactJson({ value: edited })) return current
  if (!isRecord(current) || !isRecord(edited)) return edited
  const field = (map: unknown, key: string) => (isRecord(map) && Object.hasOwn(map, key) ? map[key] : undefined)
  const entries = Object.keys({ ...current, ...edited }).map((key) => [
    key,
    merge(field(current, key), field(original, key), field(edited, key)),
  ])
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined))
}

/** An update, because the error for an invalid patch quotes the whole object, also of a Secret. */
async function write({ connection, resource, object, options }: Scope, edit: Edit, dryRun: boolean): Promise<Unstructured> {
  const original = parse(requireText(edit.original, 'original'))
  if (original.metadata.uid !== object.metadata.uid) throw new CodedError('Conflict', 'it was deleted and created again during the edit')
  const merged = merge(object, original, parse(requireText(edit.edited, 'edited'))) as Unstructured
  rejectPlaceholders(merged)
  const query = `fieldManager=troupe-dashboard&fieldValidation=Strict${dryRun ? '&dryRun=All' : ''}`
  const path = `${pathOf(resource, options.namespace, object.metadata.name)}?${query}`
  const body = Buffer.from(exactJson(merged))
  return (await connection.client.raw(
    { method: 'PUT', path, headers: { 'content-type': 'application/json' }, body },
    options,
  )) as Unstructured
}

export async function review(scope: Scope, edit: Edit & { reveal?: boolean }): Promise<Review> {
  const { object } = scope
  const reveal = edit.reveal === true
  const after = yamlOf(await write(scope, edit, true), reveal, object)
  return { before: yamlOf(object, reveal), after, resourceVersion: object.metadata.resourceVersion ?? '' }
}

export async function save(scope: Scope, edit: Edit & { resourceVersion: string }): Promise<undefined> {
  if (scope.object.metadata.resourceVersion !== edit.resourceVersion)
    throw new CodedError('Conflict', 'it has changed since the review. Review your changes again')
  await write(scope, edit, false)
}
