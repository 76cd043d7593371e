/** Changes the top-level fields of a user's YAML file, and keeps its comments and layout. */
import { isSeq, parseDocument } from 'yaml'
import { canonicalJson } from '../meta/equality.js'
import { parseYamlDocuments } from './yaml.js'
import { toYaml } from './yaml-text.js'

type Fields = Readonly<Record<string, unknown>>

/**
 * The text for `after`, given that `text` holds `before`. A field or list item is unchanged if it is the same object in both. Where an edit
 * would give other values, as it can with aliases, the whole text is written again.
 */
export function editYaml(text: string, before: Fields, after: Fields): string {
  try {
    const edited = edit(text, before, after)
    if (canonicalJson(parseYamlDocuments(edited)[0]?.value) === canonicalJson(after)) return edited
  } catch {
    // An alias has lost its anchor.
  }
  return toYaml(after)
}

function edit(text: string, before: Fields, after: Fields): string {
  // With this schema every scalar is a string, and is written as it was read.
  const document = parseDocument(text, { schema: 'failsafe' })
  const nodeOf = (value: unknown) => parseDocument(toYaml({ value }), { schema: 'failsafe' }).get('value', true)
  for (const [key, value] of Object.entries(after)) {
    const node = document.get(key, true)
    const old = before[key]
    if (value === old) continue
    if (isSeq(node) && Array.isArray(old) && Array.isArray(value) && old.length > 0)
      node.items = value.map((item) => node.items[old.indexOf(item)] ?? nodeOf(item))
    else document.set(key, nodeOf(value))
  }
  return document.toString({ indentSeq: false, lineWidth: 0 })
}
