/**
 * Replays validation cases recorded from kube-apiserver 1.36. Each case applies one change to a valid object.
 *
 * The recording is a JSON Lines file of sections. A section starts with a valid object and its request path. Each following line holds a
 * change and the error message, or '' if the object is accepted. Changes are keyed by JSON pointer, and null removes a field. Repetition is
 * abbreviated: {times, text} is a string, {times, item} a list, and {times, key, item} a map. In items and keys, '#' stands for the index.
 */

/** If `object` is absent, the object at `path` is fetched and used. The cases are dry runs; after them, the valid object is stored. */
export interface Section {
  readonly title: string
  readonly method: 'POST' | 'PUT'
  readonly path: string
  readonly object?: object
  /** Changes that make the base object valid. */
  readonly changes?: Changes
}
export type Changes = Readonly<Record<string, unknown>>
export type Case = readonly [changes: Changes, message: string]
/** Sends a request and returns the response's status code and body. */
export type Ask = (method: string, path: string, body?: unknown) => Promise<{ readonly code: number; readonly body: unknown }>

/** Returns the server's message for every case of the section. Throws if the valid object is rejected. */
export async function messagesOf(
  ask: Ask,
  { title, method, path, object, changes = {} }: Section,
  cases: readonly Case[],
): Promise<Case[]> {
  const base = object ?? (await ask('GET', path.replace(/\/status$/, ''))).body
  const good = changed(base, changes)
  const messages: Case[] = []
  for (const [more] of cases) {
    const { code, body } = await ask(method, `${path}?dryRun=All`, changed(good, more))
    messages.push([more, code < 300 ? '' : messageOf(body)])
  }
  const { code, body } = await ask(method, path, good)
  if (code >= 300) throw new Error(`${title}: ${messageOf(body)}`)
  return messages
}

const messageOf = (body: unknown): string => String((body as { message?: string }).message).replace(/^.*? is invalid: /s, '')

function changed(object: unknown, changes: Changes): unknown {
  const copy: unknown = structuredClone(object)
  for (const [pointer, value] of Object.entries(changes)) {
    const names = pointer.slice(1).split('/')
    const last = names.pop() ?? ''
    let at = copy as Record<string, unknown>
    for (const name of names) at = (at[name.replaceAll('~1', '/')] ??= {}) as Record<string, unknown>
    if (value === null) delete at[last.replaceAll('~1', '/')]
    else at[last.replaceAll('~1', '/')] = written(value)
  }
  return copy
}

interface Repeated {
  readonly times?: number
  readonly text?: string
  readonly item?: unknown
  readonly key?: string
}

/** Expands the repetition abbreviations in a value. */
function written(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(written)
  if (typeof value !== 'object' || value === null) return value
  const { times, text, item, key }: Repeated = value
  if (times === undefined) return Object.fromEntries(Object.entries(value).map(([name, member]) => [name, written(member)]))
  if (text !== undefined) return text.repeat(times)
  const items = Array.from({ length: times }, (_, i) => JSON.parse(JSON.stringify(item).replaceAll('#', String(i))) as unknown)
  return key === undefined ? items : Object.fromEntries(items.map((one, i) => [key.replace('#', String(i)), one]))
}

/** Parses a recording into sections. */
export function sectionsOf(text: string): readonly { readonly section: Section; readonly cases: readonly Case[] }[] {
  const sections: { section: Section; cases: Case[] }[] = []
  for (const line of text.trim().split('\n')) {
    const parsed = JSON.parse(line) as Section | Case
    if (Array.isArray(parsed)) sections.at(-1)?.cases.push(parsed as Case)
    else sections.push({ section: parsed as Section, cases: [] })
  }
  return sections
}
