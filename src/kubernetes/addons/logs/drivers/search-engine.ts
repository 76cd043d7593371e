/** A LogSink on the official OpenSearch or Elasticsearch client. Both are large, so the user installs the one they need. */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { resolve } from 'node:path'
import type { LogDocument, LogSink, SinkConfig } from '../sink.js'

interface BulkResponse {
  readonly items?: readonly {
    readonly create: { readonly status: number; readonly error?: { readonly type?: string; readonly reason?: string } }
  }[]
}

/** What the two clients have in common. */
interface Client {
  readonly indices: { create(params: object, options: object): Promise<unknown> }
  bulk(params: object, options: object): Promise<{ readonly body: BulkResponse }>
  close(): Promise<void>
}

const packages = { opensearch: '@opensearch-project/opensearch', elasticsearch: '@elastic/elasticsearch' }
const keywords = ['source', 'namespace', 'pod', 'uid', 'container', 'node', 'labels', 'actor', 'level']
const mappings = {
  properties: {
    '@timestamp': { type: 'date_nanos' },
    message: { type: 'text' },
    ...Object.fromEntries(keywords.map((name) => [name, { type: 'keyword' }])),
  },
}
/** Errors in a document itself. Others with status 400, such as a closed index, can pass. */
const invalidDocument = /^(mapper_parsing|document_parsing|strict_dynamic_mapping)_exception$/

/** Looks beside Troupe, then in the working directory's project. */
function loadClient(name: string): new (options: object) => Client {
  for (const from of [import.meta.url, resolve('package.json')])
    try {
      return createRequire(from)(name).Client
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'MODULE_NOT_FOUND') throw error
    }
  // An Elasticsearch server refuses a client of a later major version.
  const install =
    name === packages.elasticsearch ? `"npm install ${name}@MAJOR" with your server's major version, such as @8,` : `"npm install ${name}"`
  throw new Error(`the client is not installed. Run ${install} and start the cluster again`)
}

function connect({ type, url, caFile, authorizationFile }: SinkConfig): Client {
  return new (loadClient(packages[type]))({
    node: url,
    maxRetries: 0,
    requestTimeout: 30_000,
    ...(caFile && { [type === 'opensearch' ? 'ssl' : 'tls']: { ca: readFileSync(caFile) } }),
    ...(authorizationFile && { headers: { authorization: readFileSync(authorizationFile, 'utf8').trim() } }),
  })
}

async function bulk(client: Client, { type, index }: SinkConfig, documents: readonly LogDocument[]): Promise<string[]> {
  const operations = documents.flatMap(({ id, body }) => [{ create: { _id: id } }, body])
  const { body } = await client.bulk({ index, [type === 'opensearch' ? 'body' : 'operations']: operations }, { meta: true })
  if (body.items?.length !== documents.length) throw new Error('the server did not send a bulk response')
  // 409: the document was stored by an earlier attempt.
  const failures = body.items.map(({ create }) => create).filter(({ status }) => status >= 300 && status !== 409)
  return failures.map(({ error: { type: kind = '', reason } = {} }) => {
    if (!invalidDocument.test(kind)) throw new Error(`${kind}: ${reason}`)
    return `${kind}: ${reason}`
  })
}

export function createSink(config: SinkConfig): LogSink {
  let client: Client | undefined
  const close = async (): Promise<void> => {
    const open = client
    client = undefined
    await open?.close()
  }
  return {
    async write(documents) {
      try {
        if (!client) {
          client = connect(config)
          // The index may exist, or the user may be allowed only to write to it.
          await client.indices.create(
            { index: config.index, ...(config.type === 'opensearch' ? { body: { mappings } } : { mappings }) },
            { ignore: [400, 403] },
          )
        }
        return await bulk(client, config, documents)
      } catch (error) {
        // The next attempt reads the credentials again.
        await close()
        const { statusCode, message, name } = error as Error & { readonly statusCode?: number }
        throw new Error(`${statusCode ? `HTTP status ${statusCode}: ` : ''}${message || name}`)
      }
    },
    close,
  }
}
