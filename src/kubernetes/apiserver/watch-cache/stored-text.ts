/** Edits of an object's JSON without parsing it. The server writes kind, apiVersion and metadata first, in that order. */
import { parseExact } from '../../api/codec/exact-json.js'
import type { KubeObject } from '../../api/meta/object.js'
import { wireText } from '../resource/wire-form.js'

const metadataOpening = '"metadata":{'
const managedFieldsOpening = ',"managedFields":['
const uidOpening = '"uid":"'

/** The stored text with the resourceVersion put in: behind the uid, where Kubernetes has it. */
export function withRevision(text: string, revision: number): string {
  const opening = text.startsWith('{"kind":"') ? text.indexOf(metadataOpening) : -1
  if (opening < 0) {
    // Not written by this server.
    const object = parseExact(text) as KubeObject
    object.metadata.resourceVersion = String(revision)
    return wireText(object, undefined)
  }
  const start = opening + metadataOpening.length
  // Only names come before the uid; one behind a brace is another object's.
  const uid = text.indexOf(uidOpening, start)
  const end = uid < 0 || text.slice(start, uid).includes('{') ? -1 : text.indexOf('"', uid + uidOpening.length)
  if (end < 0) return `${text.slice(0, start)}"resourceVersion":"${revision}"${text[start] === '}' ? '' : ','}${text.slice(start)}`
  return `${text.slice(0, end + 1)},"resourceVersion":"${revision}"${text.slice(end + 1)}`
}

/** The text up to the end of its metadata. Undefined if it is cut off earlier, or was not written by this server. */
export function throughMetadata(text: string): string | undefined {
  const opening = text.startsWith('{"kind":"') ? text.indexOf(metadataOpening) : -1
  const end = opening < 0 ? -1 : endOfValue(text, opening + metadataOpening.length - 1)
  return end < 0 ? undefined : text.slice(0, end)
}

/** The metadata in a result of throughMetadata(). */
export function metadataIn(head: string): string {
  return head.slice(head.indexOf(metadataOpening) + metadataOpening.length - 1)
}

export function withoutManagedFields(text: string): string {
  const start = text.indexOf(managedFieldsOpening)
  // If the metadata has ended by then, they belong to an embedded object.
  if (start < 0 || throughMetadata(text.slice(0, start)) !== undefined) return text
  return text.slice(0, start) + text.slice(endOfValue(text, start + managedFieldsOpening.length - 1))
}

const quote = 0x22
const backslash = 0x5c

/** The end of the object or array that begins at `from`, or -1 if the text ends first. */
function endOfValue(text: string, from: number): number {
  const open = text.charCodeAt(from)
  const close = (text[from] === '{' ? '}' : ']').charCodeAt(0)
  let depth = 0
  for (let at = from; at < text.length; at++) {
    const code = text.charCodeAt(at)
    if (code === quote) {
      do at = text.indexOf('"', at + 1)
      while (isEscaped(text, at))
      if (at < 0) break
    } else if (code === open) depth++
    else if (code === close && --depth === 0) return at + 1
  }
  return -1
}

function isEscaped(text: string, at: number): boolean {
  let slashes = 0
  while (text.charCodeAt(at - 1 - slashes) === backslash) slashes++
  return slashes % 2 === 1
}
