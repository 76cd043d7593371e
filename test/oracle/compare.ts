/** Compares Troupe with upstream's kube-apiserver of the same release: published documents, and responses to the same requests. */
import { referenceLines } from '../kubernetes/api/reference.js'
import { columnsOf, differences, firstLine, plain } from '../kubernetes/apiserver/golden/judge.js'
import type { Loose, Row } from '../kubernetes/apiserver/golden/replay.js'
import { discovery, type Items, openApi, rbac } from './documents.js'
import { releaseRequests } from './release-requests.js'
import { type Response, responsesOf } from './requests.js'
import type { Send } from './servers.js'

export interface Score {
  /** The cases that agreed only in a replay, after a difference in a place where upstream varies too. */
  readonly replayed?: readonly string[]
  readonly compared: number
  /** Each is the item's name, and `upstream's value → Troupe's`. */
  readonly different: readonly { readonly name: string; readonly text: string }[]
}

/** Key order does not count. */
const sorted = (value: unknown): unknown =>
  JSON.parse(JSON.stringify(value ?? null), (_, one) =>
    one?.constructor === Object ? Object.fromEntries(Object.entries(one).sort(([a], [b]) => (a < b ? -1 : 1))) : one,
  )

function score(upstream: Items, troupe: Items): Score {
  const names = [...new Set([...upstream.keys(), ...troupe.keys()])]
  const different = names.flatMap((name) => {
    const found = differences(sorted(upstream.get(name)), sorted(troupe.get(name)))
    return found.length === 0 ? [] : [{ name, text: found.map(({ text }) => text.replace(/^: /, '')).join('\n') }]
  })
  return { compared: names.length, different }
}

const messageOf = (body: Loose): string | undefined => withoutChosenValues(firstLine(typeof body === 'string' ? body : body?.message))

const withoutChosenValues = (text: string | undefined): string | undefined =>
  text?.replace(/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g, 'UID').replace(/20\d\d-\d\d-\d\dT[\d:]{8}Z/g, 'TIME')

function objectOf(id: string, body: Loose): unknown {
  if (id.startsWith('table/')) return columnsOf(body)
  // The names of generated objects and of a pod's token volume end at random.
  const text = withoutChosenValues(plain(body, id.split('/')[0]))?.replace(/(kube-api-access-)\w{5}/g, '$1')
  const object = JSON.parse(text ?? 'null')
  if (object?.metadata?.generateName) object.metadata.name = undefined
  return object
}

function scoreResponses(upstream: Map<string, Response>, troupe: Map<string, Response>): Record<string, Score> {
  const scoreBy = (applies: (theirs: Response) => boolean, pick: (response: Response, id: string) => unknown): Score => {
    const ids = [...upstream].filter(([, theirs]) => applies(theirs)).map(([id]) => id)
    const [theirs, ours] = [upstream, troupe].map((all): Items => new Map(ids.map((id) => [id, pick(all.get(id), id)])))
    return score(theirs, ours)
  }
  const all = () => true
  return {
    status: scoreBy(all, ({ status }) => status),
    message: scoreBy(
      ({ status }) => status >= 400,
      ({ body }) => messageOf(body),
    ),
    object: scoreBy(
      ({ status }) => status < 400,
      ({ status, body }, id) => (status < 400 ? objectOf(id, body) : messageOf(body)),
    ),
    warnings: scoreBy(all, ({ warnings }) => warnings),
  }
}

/** The servers must be new. `every` sends only each n-th of the recorded creates and updates. */
export async function compare(servers: { readonly upstream: Send; readonly troupe: Send }, every = 1): Promise<Record<string, Score>> {
  const onBoth = <T>(read: (send: Send) => Promise<T>) => Promise.all([read(servers.upstream), read(servers.troupe)])
  const scores: Record<string, Score> = {}
  for (const [name, read] of Object.entries({ discovery, openApi, rbac })) scores[name] = score(...(await onBoth(read)))
  const rows = [...releaseRequests, ...referenceLines<Row>('golden-1.26', 'answers.ndjson')]
  return { ...scores, ...scoreResponses(...(await onBoth((send) => responsesOf(send, rows, (_, i) => i % every === 0)))) }
}
