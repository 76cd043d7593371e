/**
 * Replays recorded requests through the API server's whole request path, in the recording's setup: an administrator, a namespace with a
 * service account, and no controllers. Returns each row with its response.
 */
import { parseApiVersion } from '../../../../src/kubernetes/api/meta/object.js'
import { keyOf } from '../../../../src/kubernetes/apiserver/resource/keys.js'
import { createServerHarness, type ServerHarness } from '../../../support/server-harness.js'

// biome-ignore lint/suspicious/noExplicitAny: bodies of every kind pass through here
export type Loose = any

export interface Row {
  readonly id: string
  readonly method: string
  readonly path: string
  readonly contentType?: string
  readonly body?: Loose
  readonly status: number
  readonly response?: Loose
}

export interface Replayed {
  readonly row: Row
  readonly status: number
  readonly body: Loose
}

type Outcome = Omit<Replayed, 'row'>
/** The user who made the recording. */
const user = { name: 'bench-admin', groups: ['system:masters', 'system:authenticated'] }
export const tableOnly = 'application/json;as=Table;v=v1;g=meta.k8s.io,application/json'

export async function replay(recorded: readonly Row[]): Promise<Replayed[]> {
  const rows = recorded.map(asServed)
  const harness = await createServerHarness()
  try {
    return await new Replay(harness).all(rows)
  } finally {
    await harness.close()
  }
}

class Replay {
  readonly #harness: ServerHarness
  readonly #out: Replayed[] = []
  readonly #versions = new Map<string, string>()

  constructor(harness: ServerHarness) {
    this.#harness = harness
  }

  async all(rows: readonly Row[]): Promise<Replayed[]> {
    const of = (area: string): Row[] => rows.filter(({ id }) => id.startsWith(`${area}/`))
    await this.#call('POST', '/api/v1/namespaces', { metadata: { name: 'golden' } })
    await this.#call('POST', '/api/v1/namespaces/golden/serviceaccounts', { metadata: { name: 'default' } })
    await this.#inTurn(of('create'), ({ method, path, body }) => this.#call(method, path, body))
    await this.#bases(rows)
    await this.#inTurn(
      of('update').filter(({ method }) => method === 'PUT'),
      (row) => this.#put(row),
    )
    await this.#inTurn(of('table'), ({ method, path }) => this.#call(method, path, undefined, undefined, tableOnly))
    for (const area of ['patch', 'apply', 'misc'])
      await this.#inTurn(of(area), ({ method, path, body, contentType }) => this.#call(method, path, body, contentType))
    return this.#out
  }

  async #inTurn(rows: readonly Row[], ask: (row: Row) => Promise<Outcome>): Promise<void> {
    for (const row of rows) this.#out.push({ row, ...(await ask(row)) })
  }

  /**
   * Creates the objects that updates and patches target. Where possible, the recorded 1.26 object is written directly to the store, as
   * after an upgrade.
   */
  async #bases(rows: readonly Row[]): Promise<void> {
    const read = new Map(rows.filter(({ id }) => id.endsWith('/from')).map((row) => [row.path, row.response]))
    for (const { path, body } of rows.filter(isBase)) {
      const collection = path.split('?')[0] ?? ''
      const recorded = read.get(`${collection}/${body.metadata.name}`)
      if (!recorded || !(await this.#store(recorded))) await this.#call('POST', collection, body)
    }
  }

  /** Returns false if the object is not in its kind's storage version. */
  async #store(object: Loose): Promise<boolean> {
    const gv = parseApiVersion(object.apiVersion)
    const kind = gv && this.#harness.registry.findKind({ ...gv, kind: object.kind })
    if (!kind || kind.storedAs.group !== kind.group || kind.storedAs.version !== kind.version) return false
    const { namespace = '', name } = object.metadata
    const uid = object.spec?.selector?.matchLabels?.['controller-uid'] ?? this.#harness.context.ids.uid()
    const value = JSON.stringify({ ...object, metadata: { ...object.metadata, uid, creationTimestamp: '2026-01-01T00:00:00Z' } })
    const key = keyOf(kind, kind.namespaced ? namespace : '', name)
    await this.#harness.store.txn({ compare: [], success: [{ type: 'put', key, value: new TextEncoder().encode(value) }], failure: [] })
    return true
  }

  async #put(recorded: Row): Promise<Outcome> {
    const [path = ''] = recorded.path.split('?')
    const body = structuredClone(recorded.body)
    const send = async (): Promise<Outcome> => {
      if (typeof body?.metadata === 'object' && body.metadata) body.metadata.resourceVersion = this.#versions.get(path)
      return this.#call('PUT', recorded.path, body)
    }
    if (!this.#versions.has(path)) await this.#look(path)
    const outcome = await send()
    if (outcome.status !== 409 || recorded.status === 409) return outcome
    await this.#look(path)
    return send()
  }

  async #look(path: string): Promise<void> {
    this.#versions.set(path, (await this.#call('GET', path)).body?.metadata?.resourceVersion)
  }

  async #call(
    method: string,
    path: string,
    body?: unknown,
    contentType = 'application/json',
    accept = 'application/json',
  ): Promise<Outcome> {
    const bytes = body === undefined ? new Uint8Array() : new TextEncoder().encode(typeof body === 'string' ? body : JSON.stringify(body))
    const headers = { accept, 'content-type': contentType }
    const response = await this.#harness.pipeline.serveAs(user, {
      method,
      url: path,
      headers,
      values: () => [],
      body: async () => bytes,
      bodyStream: async function* () {},
      remote: '127.0.0.1:1',
      local: `127.0.0.1:${this.#harness.port}`,
      signal: new AbortController().signal,
      abort() {},
    })
    if (response.type !== 'whole') return { status: 0, body: response.type }
    const text = typeof response.body === 'string' ? response.body : new TextDecoder().decode(response.body)
    try {
      return { status: response.status, body: JSON.parse(text) }
    } catch {
      return { status: response.status, body: text }
    }
  }
}

/** Flow control's beta versions have been removed, so their requests go to v1. */
export function asServed(row: Row): Row {
  if (!row.path.includes('/flowcontrol.apiserver.k8s.io/')) return row
  const { id, ...rest } = row
  return { id, ...JSON.parse(JSON.stringify(rest).replace(/\bv1beta[23]\b/g, 'v1')) }
}

/** Whether a row creates a valid object. */
export const isBase = ({ id }: Row): boolean =>
  /^create\//.test(id) && !/\/(delete|bad|empty|long|neg|zero|big|str|flip|none|dup|notarray|unknown|notobject):/.test(id)
