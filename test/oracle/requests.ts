/** Sends the recorded requests to a live server. Only the requests are used: the recorded responses are those of 1.26. */
import { asServed, isBase, type Loose, type Row, tableOnly } from '../kubernetes/apiserver/golden/replay.js'
import type { Send } from './servers.js'

export interface Response {
  readonly status: number
  readonly body: Loose
  readonly warnings: string | undefined
}

/** The values of an object that its server chose: a Service's address and a Job's uid. */
const chosenIn = (object: Loose): (string | undefined)[] => {
  const labels = object?.spec?.selector?.matchLabels
  const clusterIp = object?.spec?.clusterIP
  return [clusterIp === 'None' ? undefined : clusterIp, labels?.['batch.kubernetes.io/controller-uid'] ?? labels?.['controller-uid']]
}

class Session {
  readonly responses = new Map<string, Response>()
  readonly #send: Send
  /** Pairs of a recorded value and the one that this server chose instead. */
  readonly #chosen: [string, string][] = []

  constructor(send: Send) {
    this.#send = send
  }

  async createBases(rows: readonly Row[]): Promise<void> {
    for (const { path, body } of rows.filter(isBase)) await this.#send('POST', path.split('?')[0], body)
    for (const { path, response } of rows.filter(({ id }) => id.endsWith('/from'))) {
      const own = chosenIn((await this.#send('GET', path)).body)
      for (const [i, recorded] of chosenIn(response).entries()) if (recorded && own[i]) this.#chosen.push([recorded, own[i]])
    }
  }

  async ask({ id, method, path, body, contentType }: Row): Promise<void> {
    const headers = {
      accept: id.startsWith('table/') ? tableOnly : 'application/json',
      ...(contentType && { 'content-type': contentType }),
    }
    const answer = await this.#send(method, path, id.startsWith('update/') ? await this.#asUpdate(path, body) : body, headers)
    const text = this.#chosen.reduce((all, [recorded, own]) => all.replace(whole(own), recorded), answer.text)
    this.responses.set(id, {
      status: answer.status,
      body: answer.body ? JSON.parse(text) : text,
      warnings: answer.headers['warning']?.toString(),
    })
  }

  async #asUpdate(path: string, recorded: Loose): Promise<Loose> {
    const body = JSON.parse(this.#chosen.reduce((all, [old, own]) => all.replace(whole(old), own), JSON.stringify(recorded)))
    const current = (await this.#send('GET', path.split('?')[0])).body
    if (typeof body?.metadata === 'object' && body.metadata) body.metadata.resourceVersion = current?.metadata?.resourceVersion
    return body
  }
}

const whole = (value: string): RegExp => new RegExp(`\\b${value.replaceAll('.', '\\.')}\\b`, 'g')

/** Returns the responses by row id. `isWanted` selects among the creates and updates, which are dry runs; later rows depend on each other. */
export async function responsesOf(send: Send, recorded: readonly Row[], isWanted: (row: Row, index: number) => boolean) {
  const rows = recorded.map(asServed)
  const of = (area: string): Row[] => rows.filter(({ id }) => id.startsWith(`${area}/`))
  const session = new Session(send)
  await send('POST', '/api/v1/namespaces', { metadata: { name: 'golden' } })
  await send('POST', '/api/v1/namespaces/golden/serviceaccounts', { metadata: { name: 'default' } })
  for (const row of [...of('release'), ...of('create').filter(isWanted)]) await session.ask(row)
  await session.createBases(rows)
  const updates = of('update').filter(({ method }) => method === 'PUT')
  for (const row of [...updates.filter(isWanted), ...['table', 'patch', 'apply', 'misc'].flatMap(of)]) await session.ask(row)
  return session.responses
}
