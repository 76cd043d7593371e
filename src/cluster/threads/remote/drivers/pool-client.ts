/** A test process's end of the pool's socket. A lease lasts as long as the request that asked for it, so a crash frees it. */
import type { IncomingMessage } from 'node:http'
import { resolve } from 'node:path'
import { CodedError, messageOf } from '../../../../base/errors.js'
import { exactJson } from '../../../../kubernetes/api/codec/exact-json.js'
import { manifestNestingMax } from '../../../../kubernetes/client/manifest-objects.js'
import type { ClusterOptions } from '../../../config/cluster-options.js'
import { isManifestPath, type ManifestSource, sourceText } from '../../../config/manifest-source.js'
import { type Description, resultOf } from '../../control/wire.js'
import type { Cluster } from '../../types.js'
import { type Access, remoteCluster } from '../remote-cluster.js'
import { SessionClient } from '../session-client.js'
import { poolVariable, socketOf } from './pool-address.js'
import { Poster, readResponse } from './post.js'

export interface PooledCluster {
  readonly cluster: Cluster
  /** Returns the cluster to the pool, which resets it afterwards. */
  dispose(): Promise<void>
}

const retryMs = 20
const poolStartMsMax = 60_000

export async function lease(directory: string, options: ClusterOptions): Promise<PooledCluster> {
  const socketPath = socketOf(directory)
  const holder = new Poster({ socketPath, path: '/leases' })
  try {
    const response = await request(holder, directory, exactJson({ ...options, manifests: portable(options.manifests ?? []) }))
    if (response.statusCode !== 200) resultOf(JSON.parse((await readResponse(response)).text))
    response.on('error', () => {}).socket.unref()
    const members: Access['members'] = JSON.parse(decodeURIComponent(String(response.headers['troupe-members'])))
    const kubeconfig = process.getBuiltinModule('node:fs').readFileSync(String(members.kubeconfigPath), 'utf8')
    const session = new SessionClient(new Poster({ socketPath, path: `${response.headers.location}/` }), 'lease')
    const description = await session.call<Description>({ method: 'session.open' })
    return {
      cluster: remoteCluster(session, description, { members: { ...members, kubeconfig }, portable }),
      async dispose() {
        const isConfirmed = await session.close('the test file or block of this useCluster() has ended')
        holder.close()
        if (!isConfirmed) throw new CodedError('NotRunning', 'The cluster pool ended while this test file used it')
      },
    }
  } catch (error) {
    holder.close()
    throw error
  }
}

/** The runner does not wait for the pool to listen. */
async function request(poster: Poster, directory: string, body: string): Promise<IncomingMessage> {
  for (let waitedMs = 0; ; waitedMs += retryMs) {
    try {
      return await poster.open('', body)
    } catch (cause) {
      const isStarting =
        ['ENOENT', 'ECONNREFUSED'].includes(Object(cause).code) && process.getBuiltinModule('node:fs').existsSync(directory)
      if (!isStarting || waitedMs > poolStartMsMax)
        throw new CodedError(
          'NotRunning',
          `Cannot reach the cluster pool that ${poolVariable} names: ${messageOf(cause)}. Start the test runner again.`,
          { cause },
        )
      await new Promise((done) => setTimeout(done, retryMs))
    }
  }
}

/** The pool reads the files, so that a test process loads no YAML parser. */
function portable(source: ManifestSource): unknown[] {
  return [source as unknown].flat(manifestNestingMax).map((part) => {
    const text = sourceText(part)
    if (text === undefined || !isManifestPath(text) || /^(file|https?):/.test(text)) return text ?? part
    return resolve(text)
  })
}
